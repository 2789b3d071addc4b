package io.hereabouts.bridge.session;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The claims that Kafka had when this edge started. */
public record StoredClaims(String edge, Map<String, Claim> byClient) {

    /** Whether another edge has the client's session. */
    public boolean isElsewhere(String client) {
        Claim claim = byClient.get(client);
        return claim != null && !claim.holder().edge().equals(edge);
    }

    /** The clients whose sessions other edges have. */
    public List<String> elsewhere() {
        return byClient.keySet().stream().filter(this::isElsewhere).toList();
    }

    /** The user that the client id belonged to; null: anybody could take it. */
    public @Nullable String user(String client) {
        Claim claim = byClient.get(client);
        return claim == null ? null : claim.user();
    }

    /** The clients that an earlier run of this edge had. */
    List<String> ofThisEdge() {
        return byClient.entrySet().stream()
                .filter(claim -> claim.getValue().holder().edge().equals(edge))
                .map(Map.Entry::getKey)
                .toList();
    }
}
