package io.hereabouts.field;

import java.util.List;
import java.util.Objects;

/** What a field edge says of itself at {@link #PATH}, as JSON. An age is -1 if there never was a contact. Immutable. */
public record FieldStatus(
        String edge, UplinkStatus uplink, JournalStatus journal, MembersStatus members, OverlayStatus overlay) {

    /** The path at the endpoint for metrics and health. */
    public static final String PATH = "/field";

    /**
     * @param configured whether {@code field.uplink} is set
     * @param address of the present connection; empty if there is none
     * @param problem why the last connection has failed; empty while one works
     * @param refusedSubscriptions each with the reason
     */
    public record UplinkStatus(
            boolean configured,
            boolean connected,
            String address,
            String problem,
            long contactAgeSeconds,
            List<String> refusedSubscriptions) {}

    /**
     * @param backlog publications that Kafka does not have
     * @param full why publications are refused; empty if they are not
     * @param deadLetters the file with what the uplink has refused; empty if there is none
     * @param damage the damaged journals that the edge has replaced, until the operator removes them
     */
    public record JournalStatus(
            long backlog,
            long backlogBytes,
            long bytes,
            long maxBytes,
            String full,
            String deadLetters,
            List<JournalDamage> damage) {
        public JournalStatus {
            // The JSON of a field edge of version 1.0.0 has no such list.
            damage = Objects.requireNonNullElse(damage, List.of());
        }
    }

    /**
     * @param copy the absolute path of the directory with the damaged files
     * @param report what was damaged, and how much was recovered
     */
    public record JournalDamage(String copy, String report) {}

    /** @param ageSeconds since this edge or a gateway last heard from an uplink */
    public record MembersStatus(int neighborhoods, long ageSeconds) {}

    /**
     * @param protocol empty if the edge is in no group
     * @param peers the edges that it hears
     * @param links those that it exchanges entries with
     * @param gateways the other edges that have an uplink
     */
    public record OverlayStatus(String protocol, List<String> peers, List<String> links, List<String> gateways) {}
}
