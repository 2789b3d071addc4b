package io.hereabouts.bridge.session;

import io.hereabouts.bridge.security.Audit;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who has a session at this edge, by client id. Logs connects and disconnects to {@code hereabouts.connections} at DEBUG.
 * The edge's thread writes it and any thread reads it, so that a search holds up no delivery.
 */
public final class SessionDirectory {

    private static final Logger LOG = LoggerFactory.getLogger("hereabouts.connections");

    /** @param remote of its latest connection; only the user is known of a session that was restored */
    public record Entry(String client, boolean connected, ClientConnection.Remote remote) {}

    private final Map<String, Entry> entries = new ConcurrentSkipListMap<>();

    SessionDirectory() {}

    public Optional<Entry> find(String client) {
        return Optional.ofNullable(entries.get(client));
    }

    /** Ordered by client id, and weakly consistent. */
    public Stream<Entry> all() {
        return entries.values().stream();
    }

    public int sessions() {
        return entries.size();
    }

    public long connections() {
        return all().filter(Entry::connected).count();
    }

    void opened(String client, @Nullable String user) {
        entries.put(client, new Entry(client, false, new ClientConnection.Remote(Objects.toString(user, ""), "", "")));
    }

    void connected(String client, ClientConnection.Remote remote, boolean sessionPresent) {
        change(new Entry(client, true, remote), sessionPresent ? "session=resumed" : "session=new");
    }

    void disconnected(String client, boolean normal) {
        find(client)
                .filter(Entry::connected)
                .ifPresent(before -> change(new Entry(client, false, before.remote()), "normal=" + normal));
    }

    void removed(String client) {
        entries.remove(client);
    }

    private void change(Entry entry, String detail) {
        entries.put(entry.client(), entry);
        if (LOG.isDebugEnabled()) {
            LOG.debug(
                    "{} client={} user={} address={} protocol={} {}",
                    entry.connected() ? "connected" : "disconnected",
                    Audit.quoted(entry.client()),
                    Audit.quoted(entry.remote().user()),
                    entry.remote().address(),
                    entry.remote().protocol(),
                    detail);
        }
    }
}
