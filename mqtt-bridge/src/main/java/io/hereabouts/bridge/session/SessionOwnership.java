package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Audit;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import java.util.Objects;

/**
 * Writes to Kafka which sessions the edge has, and ends those that other edges have taken over. Owned by the edge's
 * thread.
 */
final class SessionOwnership implements Claims.Output {

    private final EdgeRuntime runtime;
    private final CompactedTopicWriter sessions;
    private final Broker broker;
    private final Audit audit;
    private final SessionEvents events;

    private SessionOwnership(
            EdgeRuntime runtime, CompactedTopicWriter sessions, Broker broker, Audit audit, SessionEvents events) {
        this.runtime = runtime;
        this.sessions = sessions;
        this.broker = broker;
        this.audit = audit;
        this.events = events;
    }

    /** Returns this edge's claims, which are written to Kafka and compared with those of other edges from now on. */
    static Claims start(EdgeRuntime runtime, EdgeProducer producer, Broker broker, Audit audit, SessionEvents events) {
        EdgeConfig config = runtime.config();
        CompactedTopicWriter sessions =
                new CompactedTopicWriter(producer, config.topics().sessions(), runtime.loop());
        Claims claims = new Claims(
                new Claim.Holder(config.edge().value(), runtime.runId()),
                new SessionOwnership(runtime, sessions, broker, audit, events));
        ClaimReader.follow(runtime, claims);
        runtime.every(config.timing().retry(), () -> {
            claims.tick(runtime.now());
            sessions.retry();
        });
        runtime.onFenced(claims::abandon);
        if (!config.persistsSessions()) {
            runtime.onClose(claims::end);
        }
        runtime.flushedWhen(() -> sessions.unacknowledged() == 0);
        return claims;
    }

    @Override
    public void claim(String client, Claim claim) {
        sessions.put(
                0,
                Keys.session(client),
                Framing.encode(new SessionClaim(
                        claim.holder().edge(),
                        claim.holder().run(),
                        claim.connection(),
                        claim.user(),
                        claim.reasserted())),
                () -> {});
    }

    @Override
    public void withdraw(String client) {
        sessions.put(0, Keys.session(client), null, () -> {});
    }

    @Override
    public void cancel(String client) {
        sessions.forget(Keys.session(client));
    }

    /** Ends the client's subscriptions at once, whatever the broker still has to do. */
    @Override
    public void surrender(String client, Claim mine, Claim to) {
        runtime.metrics().refused("connection", to.reasserted() ? "takeover" : "taken_over");
        if (to.reasserted()) {
            audit.denied(
                    "connection",
                    client,
                    Objects.requireNonNullElse(mine.user(), ""),
                    "",
                    "takeover",
                    "the client id belongs to another user on edge "
                            + to.holder().edge());
        }
        events.sessionEnded(client, runtime.now());
        if (broker.isRunning()) {
            var unused = to.reasserted()
                    ? broker.endSession(client, ReasonCode.NOT_AUTHORIZED, "the client id belongs to another user")
                    : broker.endSession(
                            client,
                            ReasonCode.SESSION_TAKEN_OVER,
                            "the client has connected to edge " + to.holder().edge());
        }
    }
}
