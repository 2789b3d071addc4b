package io.hereabouts.rules.guess;

import io.hereabouts.edgeapi.DerivedReport;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.device.Derivation;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * What a publish rule reads from one message. A value that the rule does not read is null. Immutable.
 *
 * @param matches whether the rule's topic pattern matches the message
 * @param position the position for people, such as {@code 49.4° N, 8.6° E}, in which exchanged numbers stand out
 * @param accuracy the accuracy in meters
 * @param time the time of the message, in the format of RFC 3339
 * @param problems what the rule cannot read, and what it reads but is probably wrong, as whole sentences
 * @param derived null unless the rule has {@code to}. Such a rule adds no values to the message itself.
 */
public record Preview(
        boolean matches,
        @Nullable String entity,
        @Nullable Double lon,
        @Nullable Double lat,
        @Nullable String position,
        @Nullable Float accuracy,
        @Nullable String time,
        List<String> problems,
        @Nullable DerivedReport derived) {

    /** Less than any difference between two time zones, so that a wrong zone is noticed. */
    private static final Duration PLAUSIBLE_DELAY = Duration.ofMinutes(10);

    public Preview {
        problems = List.copyOf(problems);
    }

    /** Applies a rule to a message. */
    public static Preview of(PublishRule rule, SampleMessage message) {
        return of(rule, message, Integer.MAX_VALUE);
    }

    static Preview of(PublishRule rule, SampleMessage message, int maxItems) {
        DeviceMessage input = DeviceMessage.of(message);
        PublishRule.Match match = rule.match(input);
        if (match == null) {
            String problem = "The rule does not match the topic name " + message.topic() + ".";
            return new Preview(false, null, null, null, null, null, null, List.of(problem), null);
        }
        List<String> problems = new ArrayList<>();
        Metadata read = match.metadata();
        read.problems().forEach((value, reason) -> problems.add("The rule reads no " + value + ": " + reason + "."));
        EntityId entity = read.entity();
        ReportedLocation fix = read.location();
        OptionalLong millis = read.time();
        Derivation derivation = match.derives() ? match.deriveFirst(maxItems) : new Derivation(List.of(), List.of());
        DerivedReport derived = match.derives() ? derivation.report(Preview::describe) : null;
        if (message.truncated() && !(problems.isEmpty() && derivation.problems().isEmpty())) {
            problems.add("Only the beginning of the payload was kept, so the rule may still work on whole messages.");
        }
        String id = entity == null ? null : entity.value();
        // The older items of a list may have been buffered, so only the newest time says something about the rule.
        LongStream.concat(
                        millis.stream(),
                        derivation.publications().stream().flatMapToLong(one -> one.metadata().time().stream()))
                .max()
                .ifPresent(sent -> checkTime(Duration.ofMillis(input.arrival() - sent), problems));
        String time = millis.isEmpty() ? null : Timestamps.format(millis.getAsLong());
        if (fix == null) {
            return new Preview(true, id, null, null, null, null, time, problems, derived);
        }
        return new Preview(
                true,
                id,
                fix.location().lon(),
                fix.location().lat(),
                describe(fix.location()),
                fix.accuracy() == 0 ? null : fix.accuracy(),
                time,
                problems,
                derived);
    }

    private static void checkTime(Duration age, List<String> problems) {
        Duration size = age.abs();
        if (size.compareTo(PLAUSIBLE_DELAY) > 0) {
            long minutes = size.plusSeconds(30).toMinutes();
            String amount = size.toDays() > 1
                    ? size.toDays() + " days"
                    : minutes >= 120 ? minutes / 60 + " hours" : minutes + " minutes";
            problems.add("The time is " + amount + (age.isNegative() ? " after" : " before")
                    + " the arrival of the message. Check the field, its format and its time zone.");
        }
    }

    private static String describe(Location at) {
        return Decimals.format(Decimals.rounded(Math.abs(at.lat())))
                + (at.lat() < 0 ? "° S, " : "° N, ")
                + Decimals.format(Decimals.rounded(Math.abs(at.lon())))
                + (at.lon() < 0 ? "° W" : "° E");
    }
}
