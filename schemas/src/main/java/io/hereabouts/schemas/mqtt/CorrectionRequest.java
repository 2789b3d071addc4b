package io.hereabouts.schemas.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to undo a replay, or to erase the history of some entities for a range of event times. It travels as a
 * {@link TrackerTopics#ERASE} by prefix, through every partition of {@code publications} and then through
 * {@code events}, so it follows all records that it must delete. Its prefix, {@link #NO_ENTITY}, matches no id, so
 * edges and older releases forget nothing. Immutable.
 *
 * @param id identifies the request
 * @param replay the {@link ReplayId} of the replay to undo; null for an erasure
 * @param prefix the beginning of the ids to erase; null if only {@code entities} are erased
 * @param from the first event time to erase, in milliseconds since 1970
 * @param to the end of the erased range, exclusive
 */
public record CorrectionRequest(
        String id, @Nullable String replay, @Nullable String prefix, List<String> entities, long from, long to) {

    /** The payload of the request. No entity id has a control character. */
    public static final String NO_ENTITY = "\u0001";

    /** The limit on {@code entities}, with which a request fits into a Kafka record. */
    public static final int MAX_ENTITIES = 1_000;

    public static CorrectionRequest undo(String id, String replay) {
        return new CorrectionRequest(id, replay, null, List.of(), 0, 0);
    }

    /** Returns the correlation data of the publication. */
    public ByteBuffer encode() {
        return ByteBuffer.wrap(JsonMappers.PLAIN.valueToTree(this).toString().getBytes(UTF_8));
    }

    /** Returns the request in a publication with the topic name {@link TrackerTopics#ERASE}; null if it has none. */
    public static @Nullable CorrectionRequest of(Publication erase) throws UndecodableException {
        ByteBuffer json = erase.getCorrelationData();
        if (json == null || !erase.getPayload().equals(UTF_8.encode(NO_ENTITY))) {
            return null;
        }
        try {
            return JsonMappers.TOLERANT.readValue(UTF_8.decode(json.duplicate()).toString(), CorrectionRequest.class);
        } catch (JsonProcessingException e) {
            throw new UndecodableException("the request to correct the history is invalid: " + e.getOriginalMessage());
        }
    }
}
