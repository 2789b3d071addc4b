package io.hereabouts.field;

import io.hereabouts.field.journal.JournalDamage;
import java.util.List;

/**
 * The status of a field edge, which the edge serves as JSON at {@link #PATH}. An age in seconds is -1 if no uplink has
 * ever been reached. Immutable.
 */
public record FieldStatus(
        String edge,
        String release,
        UplinkStatus uplink,
        JournalStatus journal,
        MembersStatus members,
        OverlayStatus overlay) {

    /** The HTTP path of the status, on the port that also serves metrics and health checks. */
    public static final String PATH = "/field";

    /**
     * The state of this edge's own connection to an uplink.
     *
     * @param configured whether {@code field.uplink} is set
     * @param address the URL of the current connection; empty if there is none
     * @param problem the reason why the last connection failed; empty while a connection works
     * @param refusedSubscriptions the subscriptions that the uplink has rejected, each with the reason
     */
    public record UplinkStatus(
            boolean configured,
            boolean connected,
            String address,
            String problem,
            long contactAgeSeconds,
            List<String> refusedSubscriptions) {}

    /**
     * The size and the health of the journal.
     *
     * @param backlog the number of publications that have not reached Kafka
     * @param full the reason why new publications are rejected; empty if they are accepted
     * @param deadLetters the path of the file with the publications that the uplink has rejected; empty if there is no
     *     such file
     * @param damage the damaged journals that the edge has replaced, until the operator removes them
     * @param unknownSchemas the schema ids of other releases that the edge has met in records, and cannot read
     */
    public record JournalStatus(
            long backlog,
            long backlogBytes,
            long bytes,
            long maxBytes,
            String full,
            String deadLetters,
            List<JournalDamage> damage,
            List<Integer> unknownSchemas) {}

    /**
     * The number of neighborhoods whose members the edge has stored, and how up to date those members are.
     *
     * @param ageSeconds the time since this edge or a gateway of its group last had contact with an uplink
     */
    public record MembersStatus(int neighborhoods, long ageSeconds) {}

    /**
     * This edge's view of its group.
     *
     * @param protocol {@code replicate} or {@code mft}; empty if the edge belongs to no group
     * @param peers the edges from which a message has arrived in the last 10 s
     * @param links the edges with which this edge exchanges entries
     * @param gateways the other edges that are connected to an uplink
     */
    public record OverlayStatus(String protocol, List<String> peers, List<String> links, List<String> gateways) {}
}
