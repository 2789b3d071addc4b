package io.hereabouts.bridge.will;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import java.util.Optional;

/**
 * What is to be published when a connection is lost.
 *
 * @param client whose connection it is
 * @param connection number of the connection, unique in a run of the edge
 * @param entity that it is about; empty if it is only for the clients of other edges, because the broker publishes it
 *     to its own
 * @param publication what a PUBLISH of the client would be; it keeps its publication id
 * @param delaySeconds how long to wait for the client to resume its session
 * @param bytes about how much memory it takes
 */
public record ClientWill(
        String client,
        long connection,
        Optional<EntityId> entity,
        Publication publication,
        long delaySeconds,
        long bytes) {}
