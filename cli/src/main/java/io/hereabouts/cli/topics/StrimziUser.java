package io.hereabouts.cli.topics;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.topics.KafkaPlan.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Renders ACLs as a {@code KafkaUser} of Strimzi, whose User Operator deletes all ACLs that no such resource declares.
 * The Kafka topics get no {@code KafkaTopic}, because the Topic Operator would undo the changes of a partition
 * expansion.
 */
final class StrimziUser {

    private static final String NAME = "[a-z0-9]([a-z0-9.-]*[a-z0-9])?";

    /** Strimzi gives a user with a certificate the principal {@code User:CN=name}, and any other {@code User:name}. */
    private static final Pattern PRINCIPAL = Pattern.compile("User:(?<tls>CN=)?(?<name>" + NAME + ")");

    private StrimziUser() {}

    /**
     * Returns the lines of the resource in YAML.
     *
     * @param cluster the name of Strimzi's {@code Kafka} resource
     */
    static List<String> yaml(String cluster, String principal, List<Acl> acls) throws InputException {
        if (!cluster.matches(NAME)) {
            throw new InputException("--strimzi is '" + cluster + "', expected the name of a Kafka resource");
        }
        Matcher user = PRINCIPAL.matcher(principal);
        if (!user.matches()) {
            throw new InputException("--principal is '" + principal + "', expected User:NAME for SCRAM or User:CN=NAME"
                    + " for TLS, with a NAME that Kubernetes allows");
        }
        List<String> lines = new ArrayList<>(List.of(
                "apiVersion: kafka.strimzi.io/v1",
                "kind: KafkaUser",
                "metadata:",
                "  name: " + quote(user.group("name")),
                "  labels:",
                "    strimzi.io/cluster: " + quote(cluster),
                "spec:",
                "  authentication:",
                "    type: " + (user.group("tls") == null ? "scram-sha-512" : "tls"),
                "  authorization:",
                "    type: simple",
                "    acls:"));
        for (Acl acl : acls) {
            lines.add("      # " + acl.purpose());
            lines.add("      - resource: {" + resource(acl) + "}");
            lines.add("        operations: " + acl.operations());
        }
        return lines;
    }

    private static String resource(Acl acl) {
        if (acl.resource().equals("cluster")) {
            return "type: cluster";
        }
        return "type: " + (acl.resource().equals("transactional-id") ? "transactionalId" : acl.resource()) + ", name: "
                + quote(acl.name()) + ", patternType: " + (acl.pattern().equals("prefixed") ? "prefix" : "literal");
    }

    private static String quote(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
