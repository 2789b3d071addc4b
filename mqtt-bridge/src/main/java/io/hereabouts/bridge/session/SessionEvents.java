package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.runtime.SessionTable;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps the {@link SessionTable}, and calls the {@link SessionListener}s as their contract says. For the edge's thread.
 */
public final class SessionEvents {

    private final SessionTable table;
    private final List<SessionListener> listeners;

    public SessionEvents(SessionTable table, List<SessionListener> listeners) {
        this.table = table;
        this.listeners = List.copyOf(listeners);
    }

    SessionTable table() {
        return table;
    }

    void connected(SessionListener.Accepted connection, long now) {
        String client = connection.client();
        if (table.connect(client, connection.connection())) {
            listeners.forEach(listener -> listener.offline(client));
        }
        if (connection.newSession()) {
            sessionEnded(client, now);
        }
        listeners.forEach(listener -> listener.connected(connection, now));
    }

    void closed(SessionListener.Closed connection, long now) {
        String client = connection.client();
        boolean current = table.disconnect(client, connection.connection());
        listeners.forEach(listener -> listener.closed(connection, now));
        if (current) {
            listeners.forEach(listener -> listener.offline(client));
            if (connection.sessionExpirySeconds() == 0) {
                sessionEnded(client, now);
            }
        }
    }

    void sessionEnded(String client, long now) {
        table.end(client);
        listeners.forEach(listener -> listener.sessionEnded(client, now));
    }

    /** See {@link SessionListener#clients}; a copy. */
    Set<String> clients() {
        Set<String> clients = new LinkedHashSet<>();
        listeners.forEach(listener -> clients.addAll(listener.clients()));
        return clients;
    }
}
