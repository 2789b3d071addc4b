package io.hereabouts.bridge.session;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.security.AccessControl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The security file of one simulated edge, which outlives the runs of that edge. The file and its reader are real. The
 * simulation stands still until a change has taken effect, so the reader's thread does not affect the interleaving.
 */
final class SimulatedSecurityFile implements Interests.Requests, AutoCloseable {

    final Path path;
    final Security security;

    private final EdgeLifecycle lifecycle;
    private Map<String, Set<String>> grants = Map.of();

    SimulatedSecurityFile(EdgeId edge, Path directory, EdgeMetrics metrics) {
        path = directory.resolve(edge + ".yaml");
        write();
        EdgeConfig config = EdgeConfig.builder(edge, KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                .set("security.file", path)
                .set("security.reload", Duration.ofMillis(5))
                .build();
        lifecycle = new EdgeLifecycle(edge, Clock.systemUTC());
        var interests = new Interests(edge, this, List.of(1), 2_000, 0);
        security = Security.withMembers(
                lifecycle, config, lifecycle.loop(), metrics, interests, (neighborhood, entity) -> false);
    }

    /**
     * Replaces the grants, and returns whether they have changed.
     *
     * @param next for each user, the topic filters that the user may subscribe to
     */
    void reload(Map<String, Set<String>> next) {
        if (has(next)) {
            return;
        }
        AccessControl access = security.access().orElseThrow();
        long version = access.version();
        grants = Map.copyOf(next);
        write();
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(1))
                .until(() -> access.version() > version);
    }

    boolean has(Map<String, Set<String>> expected) {
        return grants.equals(expected);
    }

    /** Returns whether a user may read a topic name. This oracle uses none of the edge's code for authorization. */
    boolean allows(String user, String topic) {
        return grants.getOrDefault(user, Set.of()).stream()
                .anyMatch(filter -> TopicFilter.parse(filter).matches(topic));
    }

    private void write() {
        List<String> roles = new ArrayList<>();
        List<String> users = new ArrayList<>();
        grants.forEach((user, filters) -> {
            roles.add("'%s': {subscribe: [{topics: ['%s']}]}"
                    .formatted(user, String.join("', '", new TreeSet<>(filters))));
            users.add("'%s': {roles: ['%s']}".formatted(user, user));
        });
        String text = "roles: {%s}\nusers: {%s}\n".formatted(String.join(", ", roles), String.join(", ", users));
        assertDoesNotThrow(() -> Files.move(Files.writeString(Path.of(path + ".new"), text), path, ATOMIC_MOVE));
    }

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        throw new AssertionError("No grant names a neighborhood");
    }

    @Override
    public void withdraw(Interest interest) {
        throw new AssertionError("No grant names a neighborhood");
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
