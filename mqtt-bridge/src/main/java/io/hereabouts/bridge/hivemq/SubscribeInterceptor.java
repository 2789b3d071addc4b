package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.auth.SubscriptionAuthorizer;
import com.hivemq.extension.sdk.api.auth.parameter.SubscriptionAuthorizerInput;
import com.hivemq.extension.sdk.api.auth.parameter.SubscriptionAuthorizerOutput;
import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.interceptor.suback.SubackOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.suback.parameter.SubackOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.suback.parameter.SubackOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.subscribe.SubscribeInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.subscribe.parameter.SubscribeInboundInput;
import com.hivemq.extension.sdk.api.interceptor.subscribe.parameter.SubscribeInboundOutput;
import com.hivemq.extension.sdk.api.packets.general.ModifiableUserProperties;
import com.hivemq.extension.sdk.api.packets.suback.ModifiableSubackPacket;
import com.hivemq.extension.sdk.api.packets.subscribe.ModifiableSubscription;
import com.hivemq.extension.sdk.api.packets.subscribe.RetainHandling;
import com.hivemq.extension.sdk.api.packets.subscribe.SubackReasonCode;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.hivemq.internal.ReasonCodes;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.AccessControl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.ConstraintParser;
import io.hereabouts.bridge.subscription.PendingFilter;
import io.hereabouts.bridge.subscription.PendingFilter.Verdict;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SUBSCRIBE packets in three steps. The inbound interceptor decides what is asked for, rewrites
 * neighborhood subscriptions to hidden topic filters and starts to make them active. The authorizer holds each topic
 * filter until it is active; no other place can give a reason code and a reason string. The interceptor of the outgoing
 * SUBACK runs when HiveMQ has stored the subscriptions, and lets the edge serve them.
 */
final class SubscribeInterceptor implements ClientInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(SubscribeInterceptor.class);
    private static final Duration SLACK = Duration.ofSeconds(10);
    private static final Verdict INTERNAL_ERROR = new Verdict(ReasonCode.UNSPECIFIED_ERROR, "internal error");
    private static final Set<SubackReasonCode> GRANTED =
            Set.of(SubackReasonCode.GRANTED_QOS_0, SubackReasonCode.GRANTED_QOS_1, SubackReasonCode.GRANTED_QOS_2);

    /**
     * Characters that the reasons of one SUBACK may have together. HiveMQ joins them into one reason string of at most
     * 65,535 bytes; each character takes up to three.
     */
    private static final int MAX_REASONS = 20_000;

    /** The user property by which the authorizer, which gets one topic filter at a time, knows its SUBSCRIBE. */
    private static final String PACKET_ID = "$hereabouts";

    private record Subscribe(
            List<PendingFilter> filters, Iterator<PendingFilter> toAuthorize, List<Subscription> wanted) {

        Optional<Constraint> withNeighborhood() {
            return wanted.stream()
                    .map(Subscription::constraint)
                    .filter(constraint -> constraint.described().hasMembers())
                    .findFirst();
        }
    }

    private final EdgeRuntime runtime;
    private final Security security;
    private final SubscriptionService subscriptions;
    private final NamedSubscriptions named;
    private final StatusTopics statuses;
    private final ConstraintParser constraints;

    SubscribeInterceptor(
            EdgeRuntime runtime,
            Security security,
            SubscriptionService subscriptions,
            NamedSubscriptions named,
            StatusTopics statuses) {
        this.runtime = runtime;
        this.security = security;
        this.subscriptions = subscriptions;
        this.named = named;
        this.statuses = statuses;
        this.constraints = new ConstraintParser(
                runtime.config().mqtt().descriptors(), runtime.config().names());
    }

    @Override
    public void install(Connection connection, ClientContext context) {
        OfConnection interceptor = new OfConnection(connection);
        connection.authorizer(interceptor);

        context.addSubscribeInboundInterceptor(interceptor);
        context.addSubackOutboundInterceptor(interceptor);
    }

    /** HiveMQ runs the tasks of one client id one after the other. */
    private final class OfConnection
            implements SubscribeInboundInterceptor, SubscriptionAuthorizer, SubackOutboundInterceptor {
        private final Connection connection;
        private final SubscribeRules rules;

        /**
         * The SUBSCRIBE packets that are not answered yet, by packet id. There may be several: HiveMQ also begins with
         * the next one when it answers an UNSUBSCRIBE.
         */
        private final Map<Integer, Subscribe> unanswered = new ConcurrentHashMap<>();

        OfConnection(Connection connection) {
            this.connection = connection;
            this.rules = new SubscribeRules(
                    constraints,
                    named,
                    runtime.config().names(),
                    connection,
                    (filter, neighborhood, constraint) ->
                            security.maySubscribe(connection.acl(), filter, neighborhood, constraint));
        }

        @Override
        public void onInboundSubscribe(SubscribeInboundInput input, SubscribeInboundOutput output) {
            List<ModifiableSubscription> filters = output.getSubscribePacket().getSubscriptions();
            List<PendingFilter> pending = new ArrayList<>();
            List<Subscription> wanted = new ArrayList<>();
            try {
                List<SubscribeRules.Decision> decisions = rules.decide(input.getSubscribePacket()).stream()
                        .map(this::authorize)
                        .toList();
                Set<TopicFilter> statusFilters = new HashSet<>();
                for (int i = 0; i < filters.size(); i++) {
                    pending.add(begin(decisions.get(i), filters.get(i), statusFilters));
                    if (decisions.get(i) instanceof SubscribeRules.Serve serve) {
                        wanted.add(serve.wanted());
                        connection.contentFilters().requested(serve.wanted());
                    }
                }
            } catch (RuntimeException e) {
                LOG.error("Failed to process a SUBSCRIBE from client {}", connection.client, e);
                pending = Collections.nCopies(filters.size(), PendingFilter.decided(INTERNAL_ERROR));
            }
            int packetId = input.getSubscribePacket().getPacketId();
            unanswered.put(packetId, new Subscribe(pending, pending.iterator(), wanted));
            ModifiableUserProperties properties = output.getSubscribePacket().getUserProperties();
            properties.removeName(PACKET_ID);
            properties.addUserProperty(PACKET_ID, String.valueOf(packetId));
        }

        /** Applies the rules of the security file that are not part of the client's ACL. */
        private SubscribeRules.Decision authorize(SubscribeRules.Decision decision) {
            AccessControl access = security.access().orElse(null);
            if (access == null || !(decision instanceof SubscribeRules.Serve serve)) {
                return decision;
            }
            Admission admission = connection.admission().orElseThrow();
            Subscription wanted = serve.wanted();
            if (!access.mayJoinGroup(admission, wanted)) {
                return notAuthorized(wanted, "the share name is reserved");
            }
            if (UplinkProtocol.isFieldEdge(connection.client)
                    && wanted.neighborhood().hasMembers()
                    && !access.mayInspect(admission, wanted.neighborhood())) {
                return notAuthorized(wanted, "a field edge needs read-world, or a grant that names the neighborhood");
            }
            return decision;
        }

        private static SubscribeRules.Refuse notAuthorized(Subscription wanted, String why) {
            return new SubscribeRules.Refuse(
                    "not_authorized",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to subscribe to " + wanted.subscribed().text() + ": " + why);
        }

        private PendingFilter begin(
                SubscribeRules.Decision decision, ModifiableSubscription filter, Set<TopicFilter> statusFilters) {
            if (decision instanceof SubscribeRules.Refuse refused) {
                runtime.metrics().refused("subscribe", refused.reason());
                if (refused.code() == ReasonCode.NOT_AUTHORIZED) {
                    connection.denied(security.audit(), "subscribe", refused.reason(), refused.text());
                }
                return PendingFilter.decided(new Verdict(refused.code(), refused.text()));
            }
            if (decision instanceof SubscribeRules.Serve serve) {
                if (serve.wanted().isConstrained()) {
                    filter.setTopicFilter(serve.wanted().brokerFilter());
                }
                if (serve.wanted().isHidden()) {
                    filter.setRetainHandling(RetainHandling.DO_NOT_SEND);
                }
                return subscriptions.subscribe(serve.wanted(), connection.number, timeout());
            }
            Subscription status = ((SubscribeRules.Status) decision).wanted();
            return statuses.limit(status, subscriptions.subscribe(status, connection.number, timeout()), statusFilters);
        }

        /**
         * How long a SUBSCRIBE may take. While it is pending, HiveMQ reads nothing from the client, whose Keep Alive
         * must not run out meanwhile.
         */
        private Duration timeout() {
            Duration configured = runtime.config().timing().subscribeTimeout();
            Duration half = Duration.ofMillis(connection.keepAliveSeconds * 500L);
            return half.isZero() || half.compareTo(configured) > 0 ? configured : half;
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // a verdict never fails
        public void authorizeSubscribe(SubscriptionAuthorizerInput input, SubscriptionAuthorizerOutput output) {
            Subscribe subscribe = input.getUserProperties()
                    .getFirst(PACKET_ID)
                    .map(packetId -> unanswered.get(Integer.parseInt(packetId)))
                    .orElse(null);
            if (subscribe == null || !subscribe.toAuthorize().hasNext()) {
                answer(INTERNAL_ERROR, MAX_REASONS, output);
                return;
            }
            CompletableFuture<Verdict> verdict = subscribe.toAuthorize().next().verdict();
            int maxReason = MAX_REASONS / subscribe.filters().size();
            if (verdict.isDone()) {
                answer(verdict.join(), maxReason, output);
                return;
            }
            Async<SubscriptionAuthorizerOutput> held = output.async(timeout().plus(SLACK), TimeoutFallback.FAILURE);
            verdict.thenAccept(decided -> {
                answer(decided, maxReason, held.getOutput());
                held.resume();
            });
        }

        private static void answer(Verdict verdict, int maxReason, SubscriptionAuthorizerOutput output) {
            if (verdict.code() == ReasonCode.SUCCESS) {
                output.authorizeSuccessfully();
            } else {
                output.failAuthorization(ReasonCodes.suback(verdict.code()), abbreviate(verdict.reason(), maxReason));
            }
        }

        @Override
        public void onOutboundSuback(SubackOutboundInput input, SubackOutboundOutput output) {
            Subscribe subscribe = unanswered.remove(input.getSubackPacket().getPacketIdentifier());
            if (subscribe != null
                    && subscribe.filters().stream()
                            .anyMatch(filter -> filter.finish().isPresent())) {
                List<SubackReasonCode> codes = input.getSubackPacket().getReasonCodes();
                Async<SubackOutboundOutput> held = output.async(SLACK);
                subscriptions.acknowledge(
                        connection.client,
                        subscribe.filters(),
                        i -> i < codes.size() && GRANTED.contains(codes.get(i)),
                        () -> {
                            describe(subscribe, held.getOutput().getSubackPacket());
                            var updated = connection.contentFilters().update(subscriptions.table());
                            connection.contentFilters().answered(subscribe.wanted());
                            var unused = updated.thenRun(held::resume);
                        });
            }
        }

        /**
         * Adds the size of the neighborhood, and the warnings: HiveMQ's reason string has only the reasons of refused
         * topic filters. For the edge's thread.
         */
        private void describe(Subscribe subscribe, ModifiableSubackPacket suback) {
            Stream.Builder<String> reasons = Stream.builder();
            suback.getReasonString().ifPresent(reasons);
            subscribe.filters().stream()
                    .map(filter -> filter.verdict().getNow(INTERNAL_ERROR))
                    .filter(verdict -> verdict.code() == ReasonCode.SUCCESS)
                    .map(Verdict::reason)
                    .forEach(reasons);
            subscribe.withNeighborhood().ifPresent(constraint -> statuses.of(connection.client, constraint.described())
                    .ifPresent(status -> {
                        reasons.add(status.getWarning());
                        if (constraint.neighborhood().hasMembers()) {
                            suback.getUserProperties()
                                    .addUserProperty(
                                            runtime.config().names().entities(),
                                            String.valueOf(status.getEntityCount()));
                        }
                    }));
            String text = reasons.build()
                    .filter(reason -> !reason.isEmpty())
                    .distinct()
                    .collect(Collectors.joining("; "));
            if (!text.isEmpty()) {
                suback.setReasonString(abbreviate(text, MAX_REASONS));
            }
        }

        /** Does not split a surrogate pair, which would make the string malformed. */
        private static String abbreviate(String text, int maxChars) {
            return text.length() <= maxChars
                    ? text
                    : text.substring(0, Character.isLowSurrogate(text.charAt(maxChars)) ? maxChars - 1 : maxChars);
        }
    }
}
