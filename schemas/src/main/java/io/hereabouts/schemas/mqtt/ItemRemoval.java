package io.hereabouts.schemas.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request of a feed's source to remove the values of an item from the entity in the Kafka key. It is the JSON
 * payload of a {@link TrackerTopics#FORGET} from {@link #PUBLISHER}. An edge ends the entity's visits if only items
 * have given its fixes ({@link FixSources}). Only the tracker knows whether others have published about the entity at
 * all, so the other processes ignore the request, and act on the tracker's reports:
 *
 * <ul>
 *   <li>If nothing is left of the entity, the tracker deletes it, and reports an {@linkplain TrackerTopics#isExpiry
 *       expiry}.
 *   <li>If the entity outlives the item, the tracker copies the request to the Kafka topic {@code events} for the
 *       recorder. The event time of the copy is the time at which Kafka stored the request.
 * </ul>
 *
 * @param topic the topic name of the item
 * @param fields the top-level fields that the item has had; null for all fields on the topic name
 * @param until the newest time that the item can have, in milliseconds since 1970. Newer values are from others.
 * @param last whether the feed lists no other item about the entity
 */
public record ItemRemoval(String topic, @Nullable List<String> fields, long until, boolean last) {

    public static final String PUBLISHER = "$hereabouts/feed";

    public static boolean isIn(Publication publication) {
        return publication.getTopic().equals(TrackerTopics.FORGET)
                && publication.getPublisher().equals(PUBLISHER);
    }

    /** Decodes a publication for which {@link #isIn} is true. */
    public static ItemRemoval of(Publication request) throws UndecodableException {
        try {
            ItemRemoval removal = JsonMappers.TOLERANT.readValue(
                    UTF_8.decode(request.getPayload().duplicate()).toString(), ItemRemoval.class);
            if (removal == null || removal.topic == null) {
                throw new UndecodableException("the request to remove an item has no topic name");
            }
            return removal;
        } catch (IOException e) {
            throw new UndecodableException("the request to remove an item is invalid: " + e.getMessage());
        }
    }

    public String toJson() {
        return JsonMappers.TOLERANT.valueToTree(this).toString();
    }
}
