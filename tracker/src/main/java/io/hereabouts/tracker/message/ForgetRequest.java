package io.hereabouts.tracker.message;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A request to delete the state of all entities whose id begins with a prefix. Deleting a million entities takes longer
 * than a transaction may last, so the request stays in the state store until it is completed. The request
 * spares the entities that have published after it, so applying it again does no harm. A request to {@linkplain #undo
 * undo a replay} is stored and carried out in the same way.
 *
 * @param time when Kafka stored the request, in milliseconds since 1970-01-01T00:00Z
 * @param erasesHistory whether the recorded history of the entities is deleted too
 */
public record ForgetRequest(String prefix, long time, boolean erasesHistory) {

    /** The beginning of the key of every request. No entity id has a control character, so these keys come first. */
    public static final String KEY_PREFIX = "\u0001";

    /** Decodes a value of the Kafka topic {@code publications}, whose payload is the prefix in UTF-8. */
    public static ForgetRequest decode(byte[] value, long time) throws UndecodableException {
        Publication request = Framing.decode(value, Publication.class);
        ByteBuffer prefix = request.getPayload();
        if (prefix.remaining() > EntityId.MAX_BYTES) {
            throw new UndecodableException("the prefix of the entities to forget is longer than any entity id");
        }
        return new ForgetRequest(
                StandardCharsets.UTF_8.decode(prefix).toString(),
                time,
                request.getTopic().equals(TrackerTopics.ERASE));
    }

    /** Returns a request that covers no entity, and that removes only what a replay has left in the states. */
    public static ForgetRequest undo(String replay, long time) {
        return new ForgetRequest(CorrectionRequest.NO_ENTITY + replay, time, /* erasesHistory= */ false);
    }

    private boolean isUndo() {
        return prefix.startsWith(CorrectionRequest.NO_ENTITY);
    }

    /** Returns the beginning of the ids of all entities that the request can change. */
    public String scope() {
        return isUndo() ? "" : prefix;
    }

    /** Returns the replay that the request removes from a state; null if there is none. */
    public @Nullable AppliedReplay undoneIn(TrackedEntity state) {
        return state.getReplays().stream()
                .filter(replay ->
                        replay.getFirstArrival() <= time && prefix.equals(CorrectionRequest.NO_ENTITY + replay.getId()))
                .findAny()
                .orElse(null);
    }

    public static ForgetRequest ofStored(String key, byte[] value) {
        int colon = key.indexOf(':');
        return new ForgetRequest(
                key.substring(colon + 1), Long.parseLong(key, KEY_PREFIX.length(), colon, 10), value[0] != 0);
    }

    public String key() {
        return KEY_PREFIX + time + ":" + prefix;
    }

    public byte[] value() {
        return new byte[] {(byte) (erasesHistory ? 1 : 0)};
    }

    public boolean covers(String entity, TrackedEntity state) {
        return entity.startsWith(prefix) && state.getLastHeard() <= time;
    }
}
