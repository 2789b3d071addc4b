package io.hereabouts.field.uplink;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Verdict;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the connection to an uplink. It tries the ordinary edges in {@code field.uplink} in turn, reconnects with
 * backoff, and logs outages. A connection that stays silent is closed, because a radio link can drop all packets
 * without reporting an error. Confined to the journal thread.
 */
public final class Uplink implements UplinkConnection.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Uplink.class);
    private static final long FIRST_PAUSE_MILLIS = 250;
    private static final long MAX_PAUSE_MILLIS = 5_000;
    private static final long TAKEN_OVER_MILLIS = 60_000;
    private static final long SILENCE_MILLIS = 15_000;
    private static final long MAX_SILENCE_MILLIS = 600_000;

    /**
     * The delay before the edge switches to another uplink while uploads are unacknowledged. The next uplink needs this
     * time to read from Kafka which uploads the previous uplink has stored, so that it can drop the duplicates.
     */
    private static final long WATERMARK_MILLIS = 2_500;

    private record Session(Uploader up, Downloader down) {}

    private final UplinkConfig config;
    private final EdgeConfig edgeConfig;
    private final EdgeMetrics edgeMetrics;
    private final JournalThread thread;
    private final JournalStore store;
    private final FieldJournal journal;
    private final StoredMembers members;
    private final Demands demands;
    private final Gateways gateways;
    private final UplinkMetrics metrics;
    private final DeadLetterFile deadLetters;

    /**
     * The messages that arrived before {@link #connected}. The MQTT client may report them before it reports the
     * CONNACK.
     */
    private final List<Mqtt5Publish> early = new ArrayList<>();

    private @Nullable UplinkConnection connection;

    /** The uploader and the downloader of the current connection; null until the CONNACK has arrived. */
    private @Nullable Session session;

    private int attempts;
    private long connectAt = JournalThread.ticks();
    private long pause = FIRST_PAUSE_MILLIS;
    private long heardAt;
    private long connectedAt;

    /**
     * The time without any response after which the connection is closed, in milliseconds. It doubles after each such
     * timeout, because a large message on a slow link can take longer than that.
     */
    private long silence = SILENCE_MILLIS;

    private boolean online;
    private boolean stopped;
    private long outageSince;
    private String problem = "";

    public Uplink(
            UplinkConfig config,
            Path directory,
            EdgeConfig edgeConfig,
            EdgeMetrics edgeMetrics,
            JournalThread thread,
            JournalStore store,
            FieldJournal journal,
            StoredMembers members,
            Demands demands,
            Gateways gateways,
            MeterRegistry registry) {
        this.config = config;
        this.edgeConfig = edgeConfig;
        this.edgeMetrics = edgeMetrics;
        this.thread = thread;
        this.store = store;
        this.journal = journal;
        this.members = members;
        this.demands = demands;
        this.gateways = gateways;
        this.metrics = new UplinkMetrics(registry);
        this.deadLetters = new DeadLetterFile(directory);
    }

    /**
     * Connects if necessary, detects timeouts, and lets the downloader and the uploader proceed. Call in each commit of
     * the journal.
     */
    public void advance() {
        long now = JournalThread.ticks();
        List<URI> addresses = config.addresses();
        if (connection == null && !stopped && !addresses.isEmpty() && now >= connectAt) {
            connection = new UplinkConnection(
                    addresses.get(attempts % addresses.size()), config, edgeConfig.edge(), thread, this);
            // The Keep Alive, in seconds, is 4/3 of the silence timeout and grows with it, because on a slow link a
            // PINGREQ has to wait behind a large message.
            connection.open((int) (silence / 750));
        }
        if (session != null && now - heardAt > silence) {
            long waited = silence;
            silence = Math.min(2 * silence, MAX_SILENCE_MILLIS);
            failed("no answer for " + waited / 1_000 + " s", UplinkConnection.Failure.LOST);
        } else if (session != null && session.up.isStopped()) {
            failed("cannot write to " + deadLetters.file, UplinkConnection.Failure.LOST);
        }
        if (session == null) {
            demands.answer(demand -> Verdict.GRANTED);
        } else {
            session.down.advance();
            session.up.advance();
        }
    }

    @Override
    public void connected(boolean sessionPresent) {
        UplinkConnection open = Objects.requireNonNull(connection);
        Downloader down =
                new Downloader(edgeConfig, edgeMetrics, thread, store, journal, members, demands, open, metrics);
        if (!sessionPresent && down.hadSubscriptions()) {
            LOG.warn("The uplink no longer has this edge's MQTT session; the messages queued in it are lost");
        }
        session = new Session(new Uploader(open, journal, store, gateways, deadLetters, metrics), down);
        heardAt = JournalThread.ticks();
        connectedAt = heardAt;
        early.forEach(down::received);
        early.clear();
    }

    @Override
    public void received(Mqtt5Publish publish) {
        heardAt = JournalThread.ticks();
        if (session == null) {
            early.add(publish);
        } else {
            session.down.received(publish);
        }
    }

    /**
     * Marks the uplink as online. A CONNACK does not end an outage, because an ordinary edge may accept a connection
     * while Kafka is unavailable.
     */
    @Override
    public void answered() {
        heardAt = JournalThread.ticks();
        gateways.contact();
        if (heardAt - connectedAt > 4 * silence) {
            silence = SILENCE_MILLIS;
        }
        if (!online) {
            online = true;
            pause = FIRST_PAUSE_MILLIS;
            if (problem.isEmpty()) {
                LOG.info("Connected to uplink {}", address());
            } else {
                LOG.warn(
                        "Reached uplink {} after {} s; backlog: {}",
                        address(),
                        (heardAt - outageSince) / 1_000,
                        store.backlog());
            }
            problem = "";
        }
    }

    @Override
    public void failed(String reason, UplinkConnection.Failure kind) {
        if (problem.isEmpty()) {
            outageSince = JournalThread.ticks();
            LOG.warn(
                    "{} uplink {} ({}); working from the journal, and retrying",
                    online ? "Lost" : "Cannot reach",
                    address(),
                    reason);
        } else if (kind == UplinkConnection.Failure.REFUSED && !problem.endsWith(reason)) {
            LOG.warn("Uplink {} has refused the connection: {}", address(), reason);
        }
        problem = address() + ": " + reason;
        boolean mayDuplicate = session != null
                && session.up.hasUnacknowledged()
                && config.addresses().size() > 1;
        disconnect();
        connectAt = JournalThread.ticks() + (mayDuplicate ? WATERMARK_MILLIS : 0);
        connectAt += kind == UplinkConnection.Failure.TAKEN_OVER ? TAKEN_OVER_MILLIS : 0;
        if (++attempts % config.addresses().size() == 0) {
            connectAt += pause;
            pause = Math.min(2 * pause, MAX_PAUSE_MILLIS);
        }
    }

    private void disconnect() {
        if (session != null) {
            session.up.recordAcknowledged();
        }
        if (connection != null) {
            connection.close();
        }
        if (online) {
            gateways.offline();
        }
        early.clear();
        connection = null;
        session = null;
        online = false;
    }

    public void stop() {
        stopped = true;
        disconnect();
    }

    /** Returns the path of the dead-letter file, which exists only after the uplink has rejected a publication. */
    public Path deadLetterFile() {
        return deadLetters.file;
    }

    public boolean isOnline() {
        return online;
    }

    /** Returns the URL of the current connection, or an empty string if there is none. */
    public String address() {
        return connection == null ? "" : connection.address.toString();
    }

    /** Returns the reason why the last connection failed, or an empty string while a connection works. */
    public String problem() {
        return problem;
    }

    /** Returns a line for each subscription that the uplink has rejected, with the reason. */
    public List<String> refused() {
        return session == null
                ? List.of()
                : session.down.refused().entrySet().stream()
                        .map(each -> each.getKey() + ": " + each.getValue())
                        .sorted()
                        .toList();
    }
}
