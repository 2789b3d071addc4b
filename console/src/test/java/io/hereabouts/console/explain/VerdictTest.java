package io.hereabouts.console.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.console.explain.Verdict.Outcome;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.edgeapi.SubscriptionChecks;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class VerdictTest {

    private static final Step OTHER_TOPIC = Step.of(Check.TOPIC_FILTER, false, "other topic");
    private static final Step TOO_FAR = Step.of(Check.NEIGHBORHOOD, false, "too far");
    private static final Step NEAR = Step.of(Check.NEIGHBORHOOD, true, "near");
    private static final Step TOO_SLOW = Step.of(Check.CONTENT_FILTER, false, "too slow");
    private static final Step WITHHELD = new Step(Check.NEIGHBORHOOD, Result.UNKNOWN, "withheld");
    private static final Step OFFSET = new Step(Check.ROUTING, Result.NOTE, "offset 3");
    private static final Step OFFLINE = new Step(Check.SESSION, Result.NOTE, "offline");

    @Test
    void shouldLeadWithTheSubscriptionThatComesClosest() {
        assertThat(verdict(List.of(), path(OTHER_TOPIC), path(OFFSET, TOO_SLOW, TOO_FAR)))
                .isEqualTo(new Verdict(Outcome.NOT_DELIVERED, "too far", List.of("too slow")));
        assertThat(verdict(List.of(), path(TOO_FAR), path(NEAR, OFFSET)))
                .isEqualTo(new Verdict(Outcome.DELIVERED, "the client would get the message", List.of("near")));
        assertThat(verdict(List.of(), path(TOO_FAR), path(NEAR, OFFLINE)))
                .isEqualTo(new Verdict(Outcome.QUEUED, "offline", List.of("near")));
    }

    @Test
    void shouldNotSayNoWhileASubscriptionMightDeliver() {
        assertThat(verdict(List.of(), path(TOO_SLOW), path(WITHHELD)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(verdict(List.of(), path(WITHHELD, TOO_SLOW)).reason()).isEqualTo("too slow");
    }

    @Test
    void shouldBlameTheSubscribersAclOnlyIfNoSubscriptionMatches() {
        List<Step> acl = List.of(Step.of(Check.SUBSCRIBE_ACL, false, "no grant"));

        assertThat(verdict(acl, path(OTHER_TOPIC)).reason()).isEqualTo("no grant");
        assertThat(verdict(acl, path(NEAR)).outcome()).isEqualTo(Outcome.DELIVERED);
        assertThat(verdict(List.of(), path(OTHER_TOPIC), path(OTHER_TOPIC)).reason())
                .isEqualTo("none of the client's 2 subscriptions matches the topic name");
    }

    private static Verdict verdict(List<Step> general, SubscriptionChecks... paths) {
        return Verdict.of(
                general, Stream.of(paths).sorted(Verdict.CLOSEST_FIRST).toList());
    }

    private static SubscriptionChecks path(Step... steps) {
        return new SubscriptionChecks("t", List.of(steps));
    }
}
