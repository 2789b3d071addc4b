package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundOutput;
import io.hereabouts.bridge.security.AccessControl;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.AuthenticationResult;
import io.hereabouts.bridge.security.StoredSession;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.subscription.HiddenTopics;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects persistent sessions where there is a security file: marks each with its user and ACL, and checks the marker
 * when a client resumes it after a restart. Thread-safe.
 */
final class PersistentSessionGuard {

    private static final Logger LOG = LoggerFactory.getLogger(PersistentSessionGuard.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final boolean persistent;
    private final Sessions sessions;
    private final HiveMqBroker broker;
    private final AccessControl access;

    PersistentSessionGuard(boolean persistent, Sessions sessions, HiveMqBroker broker, AccessControl access) {
        this.persistent = persistent;
        this.sessions = sessions;
        this.broker = broker;
        this.access = access;
    }

    /**
     * A new session has begun, and the CONNACK is about to be sent. It waits until HiveMQ has stored the marker, so
     * that it is there before anything is subscribed. Nothing else holds this CONNACK, because a will was stored before
     * the client was admitted.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
    void onNewSession(Connection connection, ConnackOutboundOutput output) {
        Optional<Admission> admission = connection.admission();
        Optional<Acl> acl = connection.acl();
        if (!persistent || connection.sessionExpirySeconds() == 0 || admission.isEmpty() || acl.isEmpty()) {
            return;
        }
        String digest = acl.get().digest(admission.get().user());
        Async<ConnackOutboundOutput> held = output.async(TIMEOUT);
        broker.addSubscription(connection.client, HiddenTopics.aclDigest(digest))
                .whenComplete((stored, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "Failed to mark the session of client {}; it will not survive a restart: {}",
                                connection.client,
                                failure.toString());
                    }
                    held.resume();
                });
    }

    /**
     * Decides whether a client may have its client id if a session of an earlier run has it. That session ends if it is
     * not the client's.
     *
     * @return false if the client must not have the client id
     */
    CompletionStage<Boolean> mayClaim(String client, AuthenticationResult.Admitted admitted) {
        return broker.hasSession(client)
                .thenCompose(exists -> exists ? claim(client, admitted) : CompletableFuture.completedStage(true));
    }

    private CompletionStage<Boolean> claim(String client, AuthenticationResult.Admitted admitted) {
        return broker.topicFilters(client)
                .thenApply(filters -> StoredSession.of(
                        filters,
                        sessions.ownerAtStart(client),
                        admitted.admission().user(),
                        admitted.acl(),
                        access.isSameUserOnly()))
                .thenCompose(session -> switch (session) {
                    case RESUMES -> CompletableFuture.completedStage(true);
                    case ENDS -> broker.endSession(client).thenApply(ended -> true);
                    case REFUSED -> CompletableFuture.completedStage(false);
                });
    }
}
