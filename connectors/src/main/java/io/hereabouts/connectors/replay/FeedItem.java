package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Sets;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/** An item that the answer of an HTTP feed lists, after a mapping has been applied. Immutable. */
public final class FeedItem {

    private final Derived derived;
    private final RetainedKey key;
    private final long fingerprint;

    FeedItem(Derived derived, boolean isRetained) {
        Metadata read = derived.metadata();
        this.derived = derived;
        this.key = new RetainedKey(
                derived.topic().value(), Objects.requireNonNull(read.entity()).value());
        Hasher content = Hashing.farmHashFingerprint64()
                .newHasher()
                .putBytes(derived.payload().duplicate())
                .putLong(derived.hasOwnTime() ? read.time().orElseThrow() : 0)
                .putLong(read.expires().orElse(0))
                .putUnencodedChars(Objects.toString(read.geofence(), ""));
        if (read.location() != null) {
            Location at = read.location().location();
            content.putDouble(at.lon())
                    .putDouble(at.lat())
                    .putFloat(read.location().accuracy());
        }
        if (!isRetained) {
            // When a mapping begins to retain, its items must count as changed, because a refresh is not retained.
            content.putBoolean(false);
        }
        this.fingerprint = content.hash().asLong();
    }

    /** Returns the topic name and the entity, which identify the item from one answer to the next. */
    public RetainedKey key() {
        return key;
    }

    /** Returns a hash of the item's fields, its place, its end and its own time. The feed's time is no part of it. */
    public long fingerprint() {
        return fingerprint;
    }

    public Metadata metadata() {
        return derived.metadata();
    }

    /** Returns the payload, which is JSON. */
    public String payload() {
        return StandardCharsets.UTF_8.decode(derived.payload().duplicate()).toString();
    }

    /** Returns whether the mapping has read the item's time from the item, and not from the feed as a whole. */
    public boolean hasOwnTime() {
        return derived.hasOwnTime();
    }

    /** Returns the top-level fields of the payload, which is parsed for that; none if it is no object. */
    public List<String> fieldNames() {
        try {
            return ImmutableList.copyOf(JsonMappers.PLAIN.readTree(payload()).fieldNames());
        } catch (JsonProcessingException e) {
            // The payload exceeds a limit of the parser, so a tracker does not read its fields either.
            return List.of();
        }
    }

    /** Returns those of the mapping's {@code fields} that the item lacks. */
    public Set<String> missingFields() {
        return Sets.difference(derived.missingFields().keySet(), Set.of("*"));
    }

    /** Returns the payload with {@code null} for some further fields, unless it is no object. */
    public String payloadWithNulls(List<String> names) {
        String payload = payload();
        if (names.isEmpty() || !payload.startsWith("{")) {
            return payload;
        }
        ObjectNode nulls = JsonMappers.PLAIN.createObjectNode();
        names.forEach(nulls::putNull);
        // The text is joined, because parsing it could round its numbers.
        return payload.equals("{}")
                ? nulls.toString()
                : payload.substring(0, payload.length() - 1)
                        + ','
                        + nulls.toString().substring(1);
    }

    /**
     * Returns a publication of the item. A refresh is not retained, because the retained message is still right.
     *
     * @param time the event time, in milliseconds since 1970
     * @param now in milliseconds since 1970
     */
    public RecordMapper.Mapped publication(
            RowMapping mapping, FeedMark mark, long time, String payload, UserPropertyNames names, long now) {
        String id = UUID.randomUUID().toString().replace("-", "");
        ReplayedReading reading = ReplayedReading.of(derived, time, 0, 0, id, payload);
        Publication publication =
                reading.publication(mapping, RecordMapper.PUBLISHER, List.of(mark.toProperty()), names, now);
        publication.put("retain", mapping.retain() && mark == FeedMark.CHANGE);
        return new RecordMapper.Mapped(reading.entity(), publication, reading.isNoFix());
    }
}
