package io.hereabouts.bridge.delivery;

import java.util.Map;

/**
 * What has been received but is not yet stored, by the broker or by Kafka for another edge.
 *
 * @param clients for each client that the broker does not have everything for, the offset of the first record that is
 *     missing
 * @param rerouting offset of the first record that is being rerouted; {@link Long#MAX_VALUE} if there is none
 */
record UncommittedOffsets(Map<String, Long> clients, long rerouting) {

    /** Everything is stored. */
    public static final UncommittedOffsets NONE = new UncommittedOffsets(Map.of(), Long.MAX_VALUE);

    /** Everything before this offset is stored. */
    public long lowest() {
        return clients.values().stream().mapToLong(Long::longValue).reduce(rerouting, Math::min);
    }
}
