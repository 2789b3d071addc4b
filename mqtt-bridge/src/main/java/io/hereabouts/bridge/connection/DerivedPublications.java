package io.hereabouts.bridge.connection;

import com.google.common.base.Suppliers;
import com.google.common.base.Utf8;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.RuleProblems;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.device.Derivation;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.FastClocks;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PositionSigns;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.rules.device.ZoneErrors;
import io.hereabouts.schemas.mqtt.ConsoleClientIds;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prepares the records that a rule with {@code to} derives from a message. Thread-safe. */
final class DerivedPublications {

    private static final Logger LOG = LoggerFactory.getLogger(DerivedPublications.class);

    /** The estimated memory of a user property, in addition to its text. */
    private static final int PROPERTY_BYTES = 16;

    /** Authorizes a derived message and writes it, as if the client had published it. */
    interface Writer {
        CompletableFuture<Void> write(ApplicationMessage message, Metadata metadata) throws RefusedException;
    }

    private final UserPropertyNames names;
    private final RuleProblems problems;
    private final Refusals refusals;
    private final EdgeMetrics metrics;
    private final ZoneErrors zoneErrors;
    private final FastClocks fastClocks;

    DerivedPublications(UserPropertyNames names, Devices devices, Refusals refusals, EdgeMetrics metrics) {
        this.names = names;
        this.problems = devices.problems();
        this.zoneErrors = devices.zoneErrors();
        this.fastClocks = new FastClocks(problems::noteTooManyLists, problems::noteListTooFarAhead);
        this.refusals = refusals;
        this.metrics = metrics;
    }

    /**
     * Applies the rule on the calling thread, and returns a record for each derived publication. If the client has
     * exceeded its quota, the result is one record that disconnects the client.
     *
     * @throws RefusedException if every derived publication is forbidden, and the client can be told so. Otherwise the
     *     client would get a success code although nothing was derived. Also if a replayed time needs a zone.
     */
    List<PreparedRecord> prepare(
            Client client,
            ClientTransport transport,
            ApplicationMessage message,
            PublishRule.Match rule,
            PublishQuota quota,
            boolean isReplayed,
            Predicate<Derived> isForbidden,
            Writer writer)
            throws RefusedException {
        var original = new Original(client, transport, message, rule, writer);
        int propertyBytes = message.properties().all().stream()
                .mapToInt(
                        one -> PROPERTY_BYTES + Utf8.encodedLength(one.getName()) + Utf8.encodedLength(one.getValue()))
                .sum();
        Derivation derivation;
        try {
            derivation = quota.applyRule(message, () -> derive(message, rule, propertyBytes));
        } catch (RefusedException e) {
            return List.of(new PreparedRecord(0, /* isReplayed= */ false, () -> giveUp(original, e)));
        }
        derivation
                .problems()
                .forEach(one -> leaveOut(original, one.index(), one.items(), one.key() + ": " + one.reason()));
        if (!isReplayed) {
            derivation = zoneErrors.correct(
                    rule,
                    derivation,
                    isForbidden,
                    error -> problems.noteWrongZone(rule, message.topic(), client.id(), error));
            derivation = rule.splits() ? fastClocks.correct(rule, derivation, isForbidden) : derivation;
        } else if (derivation.publications().stream()
                .anyMatch(one -> rule.lacksZoneFor(one.metadata()) && !isForbidden.test(one))) {
            throw problems.refuseReplay(rule);
        }
        List<Derived> all = derivation.publications();
        Supplier<Boolean> isInOriginal =
                Suppliers.memoize(() -> rule.selectsFields() && PositionSigns.areIn(message.payload()));
        for (Derived one : all) {
            // An empty publication only clears a retained message.
            if (one.payload().hasRemaining()) {
                problems.noteValues(
                        rule,
                        message.topic(),
                        client.id(),
                        one.index(),
                        one.metadata(),
                        () -> isInOriginal.get() || PositionSigns.areIn(one.payload()),
                        value -> false);
            }
        }
        boolean hasReasonCode = message.qos() > 0 && !client.protocol().isMqtt3();
        if (hasReasonCode && !all.isEmpty() && all.stream().allMatch(isForbidden)) {
            Derived first = all.get(0);
            String reason = "not authorized to publish to " + first.topic() + ", which a rule derives from the message";
            leaveOut(original, first.index(), all.size(), reason);
            throw new RefusedException(RefusedException.Reason.NOT_AUTHORIZED, reason);
        }
        return all.stream()
                .map(one -> new PreparedRecord(
                        one.topic().value().length()
                                + one.payload().remaining()
                                + one.metadata().geofenceLength()
                                + propertyBytes,
                        isReplayed,
                        () -> write(original, one)))
                .toList();
    }

    private Derivation derive(ApplicationMessage message, PublishRule.Match rule, int propertyBytes) {
        if (message.retain() && !message.payload().hasRemaining()) {
            return rule.clear();
        }
        Derivation derivation = message.retain() ? rule.deriveRetained(propertyBytes) : rule.derive(propertyBytes);
        OptionalLong inherited =
                derivation.publications().size() < 2 ? OptionalLong.empty() : inheritedTime(message, rule, derivation);
        return inherited.isEmpty() ? derivation : derivation.withDistinctItems(inherited);
    }

    /** Returns the time that an item without its own gets from the original's user property, or by its message id. */
    private OptionalLong inheritedTime(ApplicationMessage message, PublishRule.Match rule, Derivation derivation) {
        boolean hasId = derivation.publications().stream()
                .anyMatch(one -> one.metadata().messageId() != null);
        return message.properties()
                .first(names.eventTime())
                .map(Timestamps::parse)
                .orElse(hasId ? OptionalLong.of(rule.arrival()) : OptionalLong.empty());
    }

    /** A message from which publications are derived, with its connection and its rule. */
    private record Original(
            Client client,
            ClientTransport transport,
            ApplicationMessage message,
            PublishRule.Match rule,
            Writer writer) {}

    /** Writes one publication. If it is refused for good, it is left out, and the others are still written. */
    private CompletableFuture<Void> write(Original original, Derived publication) {
        try {
            return original.writer().write(toMessage(original.message(), publication), publication.metadata());
        } catch (RefusedException e) {
            refusals.count(
                    original.client(), "publish", e.reason().tag(), e.reason().code(), e.getMessage());
            if (e.reason().isRetriable()) {
                return giveUp(original, e);
            }
            leaveOut(original, publication.index(), 1, e.getMessage());
            return CompletableFuture.completedFuture(null);
        } catch (RuntimeException | LinkageError e) {
            LOG.error(
                    "Failed to apply {} to a PUBLISH from client {}",
                    original.rule().rule(),
                    original.client().id(),
                    e);
            return giveUp(original, new RefusedException(RefusedException.Reason.BUG, "internal error"));
        }
    }

    /** Copies the properties of the original, except those that would override what the rule has read. */
    private ApplicationMessage toMessage(ApplicationMessage original, Derived publication) {
        Metadata read = publication.metadata();
        boolean ruleHasLocation = read.location() != null || read.missing().containsKey("location");
        var properties = new UserProperties(original.properties().all().stream()
                .filter(one -> read.entity() == null || !one.getName().equals(names.entity()))
                .filter(one -> !ruleHasLocation || !one.getName().equals(names.location()))
                .filter(one -> read.time().isEmpty() || !one.getName().equals(names.eventTime()))
                .filter(one -> read.geofence() == null || !one.getName().equals(names.geofence()))
                .toList());
        return new ApplicationMessage(
                publication.topic().value(),
                Math.min(1, original.qos()),
                original.retain(),
                publication.payload(),
                read.expires().isPresent() ? null : original.expirySeconds(),
                /* payloadFormat= */ 1,
                "application/json",
                /* responseTopic= */ null,
                /* correlationData= */ null,
                properties);
    }

    private void leaveOut(Original original, @Nullable Integer index, int items, String reason) {
        metrics.itemsLeftOut(items);
        report(original, index, items, reason);
    }

    /**
     * Fails the PUBLISH without an acknowledgement, and disconnects the client so that it sends the message again. A
     * console gets the refusal instead, because other HTTP requests share its connection.
     */
    private CompletableFuture<Void> giveUp(Original original, RefusedException refusal) {
        String reason = refusal.getMessage();
        if (original.message().qos() == 0) {
            metrics.dropped(DropReason.REFUSED, 0);
            report(original, null, 1, reason);
        } else if (ConsoleClientIds.matches(original.client().id())) {
            return CompletableFuture.failedFuture(refusal);
        }
        original.transport().disconnect(ReasonCode.QUOTA_EXCEEDED, reason);
        return CompletableFuture.failedFuture(new CancellationException(reason));
    }

    private void report(Original original, @Nullable Integer index, int items, String reason) {
        problems.add(
                original.rule().pattern(),
                original.message().topic(),
                original.client().id(),
                index,
                items,
                reason);
    }
}
