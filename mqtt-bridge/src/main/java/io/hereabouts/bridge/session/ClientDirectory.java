package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.security.Audit;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The list of the clients that have a session at this edge, for operators. Logs connects and disconnects to
 * {@code hereabouts.connections} at DEBUG. Only the edge loop changes the list. Any thread may read it, so that an
 * operator's search does not delay deliveries.
 */
public final class ClientDirectory {

    private static final Logger LOG = LoggerFactory.getLogger("hereabouts.connections");

    /**
     * A client that has a session at this edge.
     *
     * @param remote describes the latest connection; for a restored session, only the user is known
     */
    public record Entry(String client, boolean connected, ClientConnection.Remote remote) {}

    /** @param next the client id after which the next page begins; null on the last page */
    record Page(List<Entry> entries, @Nullable String next) {}

    private final NavigableMap<String, Entry> entries = new ConcurrentSkipListMap<>();

    ClientDirectory() {}

    public Optional<Entry> find(String client) {
        return Optional.ofNullable(entries.get(client));
    }

    /** Returns the entries in the order of their client ids. The stream may miss concurrent changes. */
    public Stream<Entry> all() {
        return entries.values().stream();
    }

    /** Returns the entries whose client id begins with the prefix, without visiting the other entries. */
    public Stream<Entry> withPrefix(String prefix) {
        return entries.tailMap(prefix).values().stream()
                .takeWhile(each -> each.client().startsWith(prefix));
    }

    /**
     * Returns about {@code limit} entries whose client ids follow the given one, in order. The page continues past the
     * overlong client ids that version 3.0.0 has stored, because the last id of a page has to fit into a URL.
     */
    Page after(String client, int limit) {
        List<Entry> page = new ArrayList<>();
        for (Entry entry : entries.tailMap(client, false).values()) {
            page.add(entry);
            if (page.size() >= limit && entry.client().length() <= EdgeConfig.MAX_CLIENT_ID_BYTES) {
                return new Page(page, entry.client());
            }
        }
        return new Page(page, null);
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
        // The entry outlives the connection, so it keeps the user name that the session already has in memory.
        String user = find(client)
                .map(before -> before.remote().user())
                .filter(remote.user()::equals)
                .orElse(remote.user());
        change(
                new Entry(client, true, new ClientConnection.Remote(user, remote.address(), remote.protocol())),
                sessionPresent ? "session=resumed" : "session=new");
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
