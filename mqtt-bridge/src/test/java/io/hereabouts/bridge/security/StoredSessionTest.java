package io.hereabouts.bridge.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.model.topic.TopicFilter;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoredSessionTest {

    private static final Optional<String> ALICE = Optional.of("alice");
    private static final Optional<String> BOB = Optional.of("bob");
    private static final Optional<String> NOBODY = Optional.empty();
    private static final Acl CHAT = subscribing("chat/#");
    private static final Acl MORE = subscribing("chat/#", "news");

    private static Acl subscribing(String... topics) {
        return new Acl(
                List.of(),
                List.of(new Acl.Subscribe(
                        List.of(topics).stream().map(TopicFilter::parse).toList(), new SubscribeScope.Everywhere())));
    }

    private static String name(Optional<String> user, Acl rights) {
        return HiddenTopics.aclDigest(rights.digest(user));
    }

    private static StoredSession session(
            Optional<String> claimedBy, Optional<String> user, Acl rights, String... filters) {
        return StoredSession.of(List.of(filters), claimedBy, user, rights, /* sameUserOnly= */ true);
    }

    private static StoredSession anyones(Optional<String> user, Acl rights, String... filters) {
        return StoredSession.of(List.of(filters), NOBODY, user, rights, /* sameUserOnly= */ false);
    }

    @Test
    void shouldResumeForTheSameUserWithTheSameAcl() {
        String[] filters = {
            name(ALICE, CHAT),
            "chat/bob",
            "$share/g/chat/+",
            HiddenTopics.hide("c", "home", "traffic"),
            "$hereabouts/neighborhoods/#"
        };
        assertThat(session(ALICE, ALICE, CHAT, filters)).isEqualTo(StoredSession.RESUMES);
        assertThat(session(NOBODY, ALICE, CHAT, filters))
                .as("a claim that Kafka has lost")
                .isEqualTo(StoredSession.RESUMES);
        assertThat(anyones(ALICE, CHAT, filters)).isEqualTo(StoredSession.RESUMES);
        assertThat(session(Optional.of(""), NOBODY, CHAT, name(NOBODY, CHAT))).isEqualTo(StoredSession.RESUMES);
    }

    @Test
    void shouldEndWithAnotherAcl() {
        assertThat(session(ALICE, ALICE, MORE, name(ALICE, CHAT), "chat/bob")).isEqualTo(StoredSession.ENDS);
        assertThat(session(ALICE, ALICE, CHAT, name(ALICE, MORE), "news")).isEqualTo(StoredSession.ENDS);
    }

    @Test
    void shouldKeepOutAnotherUserOrEndTheSession() {
        assertThat(session(ALICE, BOB, CHAT, name(ALICE, CHAT))).isEqualTo(StoredSession.REFUSED);
        assertThat(session(ALICE, NOBODY, CHAT, name(ALICE, CHAT))).isEqualTo(StoredSession.REFUSED);
        assertThat(anyones(BOB, CHAT, name(ALICE, CHAT), "chat/bob")).isEqualTo(StoredSession.ENDS);
    }

    /** Kafka was away: the claim is of the session before. */
    @Test
    void shouldBelieveTheSessionMoreThanTheClaim() {
        assertThat(session(ALICE, ALICE, CHAT, name(BOB, CHAT), "chat/bob")).isEqualTo(StoredSession.ENDS);
        assertThat(session(ALICE, BOB, CHAT, name(BOB, CHAT), "chat/bob")).isEqualTo(StoredSession.RESUMES);
    }

    @Test
    void shouldEndWhereItIsNotKnownWhichAclApplies() {
        assertThat(session(ALICE, ALICE, CHAT)).isEqualTo(StoredSession.ENDS);
        assertThat(session(ALICE, ALICE, CHAT, "chat/bob")).isEqualTo(StoredSession.ENDS);
        assertThat(session(ALICE, ALICE, CHAT, name(ALICE, CHAT), name(ALICE, MORE)))
                .isEqualTo(StoredSession.ENDS);
    }

    @Test
    void shouldEndWithWhatTheAclNeverGranted() {
        assertThat(session(ALICE, ALICE, CHAT, name(ALICE, CHAT), "news")).isEqualTo(StoredSession.ENDS);
        assertThat(session(ALICE, ALICE, CHAT, name(ALICE, CHAT), "$share/g/news"))
                .isEqualTo(StoredSession.ENDS);
    }
}
