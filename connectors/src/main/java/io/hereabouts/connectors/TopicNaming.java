package io.hereabouts.connectors;

import java.util.Arrays;
import org.apache.kafka.common.internals.Topic;

/**
 * Translates the names of Kafka topics between the cluster of Hereabouts and the cluster of the user's topic, because
 * two clusters can have equal topic names and offsets. In each cluster, {@code readings} means its own topic, and
 * {@code readings@ID} means the topic of the cluster with that id. Immutable.
 *
 * @param ownCluster the id of the cluster of Hereabouts
 * @param userCluster the id of the cluster of the user's topic
 */
public record TopicNaming(String ownCluster, String userCluster) {

    /** The naming that changes no name, for a user's topic in the cluster of Hereabouts. */
    public static final TopicNaming ONE_CLUSTER = new TopicNaming("", "");

    /** Returns whether the text is the name of a Kafka topic, with or without a cluster id. */
    public static boolean isValid(String name) {
        return Arrays.stream(name.split("@", 2)).allMatch(Topic::isValid);
    }

    public boolean isOneCluster() {
        return ownCluster.equals(userCluster);
    }

    /** Translates a name from the user's cluster to the cluster of Hereabouts. */
    public String inOwnCluster(String name) {
        return translate(name, userCluster, ownCluster);
    }

    /** Translates a name from the cluster of Hereabouts to the user's cluster. */
    public String inUserCluster(String name) {
        return translate(name, ownCluster, userCluster);
    }

    private static String translate(String name, String from, String to) {
        String full = name.contains("@") ? name : name + "@" + from;
        return full.endsWith("@" + to) ? full.substring(0, full.lastIndexOf('@')) : full;
    }
}
