package io.hereabouts.field.uplink;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.uplink.UplinkConnection.Download;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongSupplier;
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

    record Session(Uploader up, Downloader down) {}

    private final List<URI> addresses;
    private final UplinkConnection.Connector connector;
    private final LongSupplier ticks;
    private final Function<UplinkConnection, Session> sessions;
    private final JournalStore store;
    private final Demands demands;
    private final Gateways gateways;
    private final Path deadLetterFile;

    /**
     * The messages that arrived before {@link #connected}. The MQTT client may report them before it reports the
     * CONNACK.
     */
    private final List<Download> early = new ArrayList<>();

    private @Nullable UplinkConnection connection;

    /** The uploader and the downloader of the current connection; null until the CONNACK has arrived. */
    private @Nullable Session session;

    private int attempts;
    private long connectAt = Long.MIN_VALUE;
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

    /**
     * Creates an uplink that connects at the first {@link #advance}.
     *
     * @param ticks a monotonic clock, in milliseconds
     * @param sessions creates the uploader and the downloader for a connection
     */
    Uplink(
            List<URI> addresses,
            UplinkConnection.Connector connector,
            LongSupplier ticks,
            Function<UplinkConnection, Session> sessions,
            JournalStore store,
            Demands demands,
            Gateways gateways,
            Path deadLetterFile) {
        this.addresses = addresses;
        this.connector = connector;
        this.ticks = ticks;
        this.sessions = sessions;
        this.store = store;
        this.demands = demands;
        this.gateways = gateways;
        this.deadLetterFile = deadLetterFile;
    }

    /**
     * Wires an uplink that connects by MQTT.
     *
     * @param directory the directory of the dead-letter file
     */
    public static Uplink of(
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
        var metrics = new UplinkMetrics(registry);
        var deadLetters = new DeadLetterFile(directory);
        return new Uplink(
                config.addresses(),
                MqttUplinkConnection.connector(config, edgeConfig.edge(), thread),
                MONOTONIC::millis,
                connection -> new Session(
                        new Uploader(connection, journal, store, gateways, deadLetters, metrics),
                        new Downloader(
                                edgeConfig,
                                edgeMetrics,
                                thread,
                                store,
                                journal,
                                members,
                                demands,
                                connection,
                                metrics)),
                store,
                demands,
                gateways,
                deadLetters.file);
    }

    /**
     * Connects if necessary, detects timeouts, and lets the downloader and the uploader proceed. Call in each commit of
     * the journal.
     */
    public void advance() {
        long now = ticks.getAsLong();
        if (connection == null && !stopped && !addresses.isEmpty() && now >= connectAt) {
            // The Keep Alive, in seconds, is 4/3 of the silence timeout and grows with it, because on a slow link a
            // PINGREQ has to wait behind a large message.
            connection = connector.open(currentAddress(), (int) (silence / 750), this);
        }
        if (session != null && now - heardAt > silence) {
            long waited = silence;
            silence = Math.min(2 * silence, MAX_SILENCE_MILLIS);
            failed("no answer for " + waited / 1_000 + " s", UplinkConnection.Failure.LOST);
        } else if (session != null && session.up.isStopped()) {
            failed("cannot write to " + deadLetterFile, UplinkConnection.Failure.LOST);
        }
        if (session == null) {
            demands.answer(demand -> SubscribeResult.GRANTED);
        } else {
            session.down.advance(now);
            session.up.advance();
        }
    }

    @Override
    public void connected(boolean sessionPresent) {
        session = sessions.apply(Objects.requireNonNull(connection));
        Downloader down = session.down;
        if (!sessionPresent && down.hadSubscriptions()) {
            LOG.warn("The uplink no longer has this edge's MQTT session; the messages queued in it are lost");
        }
        heardAt = ticks.getAsLong();
        connectedAt = heardAt;
        early.forEach(down::received);
        early.clear();
    }

    @Override
    public void received(Download download) {
        heardAt = ticks.getAsLong();
        if (session == null) {
            early.add(download);
        } else {
            session.down.received(download);
        }
    }

    /**
     * Marks the uplink as online. A CONNACK does not end an outage, because an ordinary edge may accept a connection
     * while Kafka is unavailable.
     */
    @Override
    public void answered() {
        heardAt = ticks.getAsLong();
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
            outageSince = ticks.getAsLong();
            LOG.warn(
                    "{} uplink {} ({}); working from the journal, and retrying",
                    online ? "Lost" : "Cannot reach",
                    address(),
                    reason);
        } else if (kind == UplinkConnection.Failure.REFUSED && !problem.endsWith(reason)) {
            LOG.warn("Uplink {} has refused the connection: {}", address(), reason);
        }
        problem = address() + ": " + reason;
        boolean mayDuplicate = session != null && session.up.hasUnacknowledged() && addresses.size() > 1;
        disconnect();
        connectAt = ticks.getAsLong() + (mayDuplicate ? WATERMARK_MILLIS : 0);
        connectAt += kind == UplinkConnection.Failure.TAKEN_OVER ? TAKEN_OVER_MILLIS : 0;
        if (++attempts % addresses.size() == 0) {
            connectAt += pause;
            pause = Math.min(2 * pause, MAX_PAUSE_MILLIS);
        }
    }

    private URI currentAddress() {
        return addresses.get(attempts % addresses.size());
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
        return deadLetterFile;
    }

    public boolean isOnline() {
        return online;
    }

    /** Returns the URL of the current connection, or an empty string if there is none. */
    public String address() {
        return connection == null ? "" : currentAddress().toString();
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
