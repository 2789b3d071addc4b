package io.hereabouts.cli.doctor;

import com.fasterxml.jackson.core.type.TypeReference;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.edgeapi.EdgeClient;
import io.hereabouts.field.FieldStatus;
import io.hereabouts.field.journal.JournalDamage;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.settings.StackSettings;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The checks of {@code doctor} for a field edge, based on the status that the edge reports over HTTP. An unreachable
 * uplink is only a warning, because field edges are made to work offline. Stateless.
 */
final class FieldDoctor {
    private FieldDoctor() {}

    /**
     * Requests the status of the field edge at {@code http.host} and {@code http.port}. Returns empty if no field edge
     * answers there.
     */
    static Optional<FieldStatus> fetch(StackSettings settings) {
        try {
            return Optional.of(edge(settings).get(FieldStatus.PATH, new TypeReference<FieldStatus>() {}));
        } catch (HttpStatusException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    static EdgeClient edge(StackSettings settings) {
        return EdgeClient.at(url(settings).getAuthority());
    }

    static Check missing(StackSettings settings) {
        return new Check(
                "field edge",
                Check.State.FAILED,
                "no field edge answers at " + url(settings) + "; is it running, and is http.port right?",
                0);
    }

    private static URI url(StackSettings settings) {
        return URI.create("http://" + settings.http().host().replace("0.0.0.0", "127.0.0.1") + ":"
                + settings.http().port() + FieldStatus.PATH);
    }

    static List<Check> examine(FieldStatus status) {
        FieldStatus.UplinkStatus uplink = status.uplink();
        FieldStatus.JournalStatus journal = status.journal();
        FieldStatus.OverlayStatus overlay = status.overlay();
        boolean inContact = uplink.connected() || !overlay.gateways().isEmpty();
        List<Check> checks = new ArrayList<>();
        checks.add(check("field edge", true, status.edge() + ", release " + status.release()));
        checks.add(
                uplink.configured()
                        ? check(
                                "uplink",
                                uplink.connected(),
                                (uplink.connected() ? uplink.address() : "unreachable (" + uplink.problem() + ")")
                                        + "; last contact: " + ago(uplink.contactAgeSeconds()))
                        : Check.skipped("uplink", "field.uplink is not set"));
        uplink.refusedSubscriptions()
                .forEach(refused -> checks.add(check("subscription", false, "the uplink refuses " + refused)));
        String backlog = Plural.of(journal.backlog(), "publication waits", "publications wait") + " for Kafka, "
                + journal.backlogBytes() * 100 / journal.maxBytes() + " % of the journal";
        checks.add(
                journal.full().isEmpty()
                        ? check("backlog", true, backlog)
                        : new Check("backlog", Check.State.FAILED, backlog + "; " + journal.full(), 0));
        for (JournalDamage damage : journal.damage()) {
            String advice = "; check the disk, then remove the damaged copy " + damage.copy();
            checks.add(new Check("journal", Check.State.FAILED, damage.report() + advice, 0));
        }
        if (journal.unknownSchemas() != null && !journal.unknownSchemas().isEmpty()) {
            String problem = "the edge cannot read records with the schema ids " + journal.unknownSchemas();
            checks.add(new Check(SchemasCheck.NAME, Check.State.FAILED, problem + SchemasCheck.ADVICE, 0));
        }
        if (!journal.deadLetters().isEmpty()) {
            checks.add(check(
                    "dead letters", false, "the uplink has refused the publications in " + journal.deadLetters()));
        }
        int neighborhoods = status.members().neighborhoods();
        checks.add(check(
                "members",
                inContact || neighborhoods == 0,
                "stored for " + Plural.of(neighborhoods, "neighborhood", "neighborhoods")
                        + (neighborhoods == 0
                                ? ""
                                : ", confirmed " + ago(status.members().ageSeconds()))));
        checks.add(
                overlay.protocol().isEmpty()
                        ? Check.skipped("peers", "overlay.port is not set")
                        : check(
                                "peers",
                                !overlay.peers().isEmpty(),
                                overlay.protocol() + "; in range: " + list(overlay.peers()) + "; linked: "
                                        + list(overlay.links()) + "; other gateways: " + list(overlay.gateways())));
        return checks;
    }

    private static Check check(String name, boolean isOk, String detail) {
        return new Check(name, isOk ? Check.State.OK : Check.State.WARNING, detail, 0);
    }

    private static String ago(long seconds) {
        return seconds < 0 ? "never" : seconds + " s ago";
    }

    private static String list(List<String> edges) {
        return edges.isEmpty() ? "none" : String.join(", ", edges);
    }
}
