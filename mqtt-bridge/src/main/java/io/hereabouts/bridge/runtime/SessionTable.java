package io.hereabouts.bridge.runtime;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Which clients are connected, and whose sessions began in an earlier run of the edge. Owned by the edge's thread. */
public final class SessionTable {

    private final Map<String, Long> connections = new HashMap<>();
    private final Set<String> restored = new HashSet<>();

    public boolean isConnected(String client) {
        return connections.containsKey(client);
    }

    /** Whether the client's session began in an earlier run. */
    public boolean isRestored(String client) {
        return restored.contains(client);
    }

    /** Makes this the client's current connection; true if it takes over another. */
    public boolean connect(String client, long connection) {
        return connections.put(client, connection) != null;
    }

    /** Removes the connection; false if it is not the client's current one. */
    public boolean disconnect(String client, long connection) {
        return connections.remove(client, connection);
    }

    /** Records that these clients have sessions of an earlier run. */
    public void restore(Collection<String> clients) {
        restored.addAll(clients);
    }

    /** Records that the client's session has ended. */
    public void end(String client) {
        restored.remove(client);
    }
}
