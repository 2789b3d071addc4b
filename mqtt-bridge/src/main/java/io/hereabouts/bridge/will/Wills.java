package io.hereabouts.bridge.will;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the wills of an edge's clients are published (MQTT 5 §3.1.2.5, §3.1.3.2.2). A will is stored before its
 * connection is accepted. If the connection ends without a DISCONNECT of reason 0x00, the will is published when the
 * Will Delay Interval is over or the session has ended, whichever is first, unless the client resumes its session
 * before that. A new connection of a client ends its old one: the old will is published if its delay is 0 or the new
 * connection begins a new session. HiveMQ may report the end of the old connection before or after the start of the new
 * one. Time is an argument, milliseconds since any point. Owned by the edge's thread.
 */
final class Wills {

    /** What is to be done with a will; called on the caller's thread. */
    public interface Output {
        /** Store it in Kafka. */
        void store(ClientWill will, Runnable onStored);

        /** Publish it, then remove it from Kafka. */
        void publish(ClientWill will);

        /** Remove it from Kafka unpublished. */
        void forget(ClientWill will, End why);
    }

    /** Why a will is not published. */
    public enum End {
        /** The client was not admitted. */
        REFUSED,
        /** The client said DISCONNECT with reason 0x00. */
        DISCONNECTED,
        /** The client came back before the delay was over. */
        RETURNED
    }

    /** A will of an accepted connection. */
    private static final class Accepted {
        final ClientWill will;
        /** When it is due; null while the connection is open. */
        @Nullable
        Long due;

        Accepted(ClientWill will) {
            this.will = will;
        }
    }

    private final Output output;
    private final long maxBytes;

    /** By connection, those whose connections are not accepted yet. */
    private final Map<Long, ClientWill> registered = new HashMap<>();

    private final Map<String, Accepted> accepted = new HashMap<>();
    private long bytes;

    /** @param maxBytes of all wills together */
    Wills(Output output, long maxBytes) {
        this.output = output;
        this.maxBytes = maxBytes;
    }

    /**
     * Keeps the will of a connection that is about to be accepted.
     *
     * @param onStored run by the edge's thread when Kafka has acknowledged it
     * @return false if it exceeds the memory limit
     */
    public boolean register(ClientWill will, Runnable onStored) {
        if (bytes + will.bytes() > maxBytes) {
            return false;
        }
        bytes += will.bytes();
        registered.put(will.connection(), will);
        output.store(will, onStored);
        return true;
    }

    /**
     * A connection has been accepted, with a will or without.
     *
     * @param newSession whether a former session of the client has ended
     */
    public void connected(String client, long connection, boolean newSession) {
        Accepted before = accepted.remove(client);
        if (before != null) {
            if (newSession || (before.due == null && before.will.delaySeconds() == 0)) {
                publish(before);
            } else {
                forget(before.will, End.RETURNED);
            }
        }
        ClientWill will = registered.remove(connection);
        if (will != null) {
            accepted.put(client, new Accepted(will));
        }
    }

    /**
     * A connection has ended.
     *
     * @param normal by a DISCONNECT of the client with reason 0x00
     * @param sessionExpirySeconds how long the session lasts from now on
     */
    public void disconnected(String client, long connection, boolean normal, long sessionExpirySeconds, long now) {
        ClientWill refused = registered.remove(connection);
        if (refused != null) {
            forget(refused, End.REFUSED);
        }
        Accepted ended = accepted.get(client);
        if (ended == null || ended.will.connection() != connection || ended.due != null) {
            return;
        }
        long wait = Math.min(ended.will.delaySeconds(), sessionExpirySeconds);
        if (normal) {
            accepted.remove(client);
            forget(ended.will, End.DISCONNECTED);
        } else if (wait == 0) {
            accepted.remove(client);
            publish(ended);
        } else {
            ended.due = now + wait * 1_000;
        }
    }

    /** The client's session has ended, whether its connection has or not. */
    public void sessionEnded(String client) {
        Accepted left = accepted.get(client);
        if (left != null && left.due != null) {
            accepted.remove(client);
            publish(left);
        }
    }

    /** Publishes what is due. */
    public void tick(long now) {
        List<Accepted> due = new ArrayList<>();
        accepted.values().removeIf(a -> a.due != null && a.due <= now && due.add(a));
        due.forEach(this::publish);
    }

    /** Clients whose wills wait for them to come back. */
    public List<String> waiting() {
        return accepted.values().stream()
                .filter(a -> a.due != null)
                .map(a -> a.will.client())
                .toList();
    }

    /** The edge stops, and with it all connections and sessions. */
    public void end() {
        List<Accepted> all = List.copyOf(accepted.values());
        accepted.clear();
        all.forEach(this::publish);
        List.copyOf(registered.values()).forEach(will -> forget(will, End.REFUSED));
        registered.clear();
    }

    /** Another process has these wills from now on: nothing is published or removed here. */
    public void abandon() {
        accepted.clear();
        registered.clear();
        bytes = 0;
    }

    private void publish(Accepted ended) {
        bytes -= ended.will.bytes();
        output.publish(ended.will);
    }

    private void forget(ClientWill will, End why) {
        bytes -= will.bytes();
        output.forget(will, why);
    }
}
