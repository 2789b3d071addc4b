package io.hereabouts.console.explain;

import com.fasterxml.jackson.annotation.JsonValue;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.edgeapi.SubscriptionChecks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The answer to "would the client get this message?", worded for the user. Immutable.
 *
 * @param reason the decisive reason, as one sentence without a period
 * @param notes if the client would not get the message, the other checks that failed; otherwise the checks that explain
 *     why it would
 */
public record Verdict(Outcome outcome, String reason, List<String> notes) {

    public enum Outcome {
        DELIVERED,
        /** The client is offline, and would get the message when it resumes its session. */
        QUEUED,
        /** No check has failed, but at least one check could not be made. */
        UNKNOWN,
        NOT_DELIVERED;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Orders subscriptions by how close they come to delivering the message. */
    static final Comparator<SubscriptionChecks> CLOSEST_FIRST = Comparator.comparing(
                    (SubscriptionChecks path) -> outcomeOf(path.steps()))
            .thenComparing(Verdict::missesTopic)
            .thenComparingLong(path -> with(Result.FAILED, path.steps()).count());

    /** The checks that are too obvious to list in the notes when they pass. */
    private static final Set<Check> UNREMARKABLE = Set.of(Check.TOPIC_FILTER, Check.SESSION, Check.ROUTING);

    private static final int MAX_MISMATCHES = 3;

    public Verdict {
        notes = List.copyOf(notes);
    }

    /**
     * Returns the verdict for the subscription that comes closest to delivering the message.
     *
     * @param general the checks that apply to all subscriptions, such as the check of the publisher's ACL
     * @param paths the checks of each subscription, sorted by {@link #CLOSEST_FIRST}
     */
    static Verdict of(List<Step> general, List<SubscriptionChecks> paths) {
        List<Step> steps = new ArrayList<>(general);
        if (!paths.isEmpty()) {
            SubscriptionChecks closest = paths.get(0);
            if (paths.size() > 1 && missesTopic(closest)) {
                String text = "none of the client's " + paths.size() + " subscriptions matches the topic name";
                steps.add(Step.of(Check.TOPIC_FILTER, false, text));
                paths.stream().limit(MAX_MISMATCHES).forEach(path -> steps.addAll(path.steps()));
            } else {
                steps.addAll(closest.steps());
            }
            if (!missesTopic(closest)) {
                // The check of the ACL is left out, because the client already has a matching subscription, which was
                // authorized when the client subscribed.
                steps.removeIf(step -> step.check() == Check.SUBSCRIBE_ACL);
            }
        }
        steps.sort(Comparator.comparing(Step::check));
        Outcome outcome = outcomeOf(steps);
        List<String> texts = new ArrayList<>();
        switch (outcome) {
            case NOT_DELIVERED -> with(Result.FAILED, steps).forEach(step -> texts.add(step.text()));
            case UNKNOWN -> with(Result.UNKNOWN, steps).forEach(step -> texts.add(step.text()));
            case QUEUED -> steps.stream().filter(Verdict::isOffline).forEach(step -> texts.add(step.text()));
            case DELIVERED -> texts.add("the client would get the message");
        }
        if (outcome != Outcome.NOT_DELIVERED) {
            steps.stream()
                    .filter(step -> step.result() != Result.UNKNOWN && !UNREMARKABLE.contains(step.check()))
                    .forEach(step -> texts.add(step.text()));
        }
        return new Verdict(outcome, texts.get(0), texts.subList(1, texts.size()));
    }

    Verdict withNote(String note) {
        return new Verdict(
                outcome, reason, Stream.concat(notes.stream(), Stream.of(note)).toList());
    }

    /** Returns whether the client would get the message, either at once or when it reconnects. */
    public boolean reachesClient() {
        return outcome == Outcome.DELIVERED || outcome == Outcome.QUEUED;
    }

    private static Outcome outcomeOf(List<Step> steps) {
        if (with(Result.FAILED, steps).findAny().isPresent()) {
            return Outcome.NOT_DELIVERED;
        }
        if (with(Result.UNKNOWN, steps).findAny().isPresent()) {
            return Outcome.UNKNOWN;
        }
        return steps.stream().anyMatch(Verdict::isOffline) ? Outcome.QUEUED : Outcome.DELIVERED;
    }

    private static boolean isOffline(Step step) {
        return step.check() == Check.SESSION && step.result() == Result.NOTE;
    }

    static boolean missesTopic(SubscriptionChecks path) {
        return with(Result.FAILED, path.steps()).anyMatch(step -> step.check() == Check.TOPIC_FILTER);
    }

    private static Stream<Step> with(Result result, List<Step> steps) {
        return steps.stream().filter(step -> step.result() == result);
    }
}
