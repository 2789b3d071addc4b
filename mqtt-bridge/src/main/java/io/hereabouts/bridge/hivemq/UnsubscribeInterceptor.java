package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.interceptor.unsuback.UnsubackOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.unsuback.parameter.UnsubackOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.unsuback.parameter.UnsubackOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.unsubscribe.UnsubscribeInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.unsubscribe.parameter.UnsubscribeInboundInput;
import com.hivemq.extension.sdk.api.interceptor.unsubscribe.parameter.UnsubscribeInboundOutput;
import com.hivemq.extension.sdk.api.packets.unsuback.UnsubackReasonCode;
import com.hivemq.extension.sdk.api.packets.unsubscribe.UnsubscribePacket;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Handles UNSUBSCRIBE packets. HiveMQ gets the packet at once, so that nothing that is published later
 * overtakes it; only the UNSUBACK waits for the edge. HiveMQ answers with a reason code for each topic filter in the
 * packet, so their number has to stay: each is replaced by one hidden topic filter, and any others are removed from
 * HiveMQ's store directly. HiveMQ reports success whether or not the client had the subscription, so the edge corrects
 * the reason codes (MQTT 5.0 §3.11.3).
 */
final class UnsubscribeInterceptor implements ClientInterceptor {

    private static final Duration SLACK = Duration.ofSeconds(10);

    /** What the UNSUBACK says. */
    private record Answer(List<UnsubackReasonCode> codes, Optional<String> reason) {}

    private final HiveMqBroker broker;
    private final SubscriptionService subscriptions;
    private final StatusTopics statuses;

    UnsubscribeInterceptor(HiveMqBroker broker, SubscriptionService subscriptions, StatusTopics statuses) {
        this.broker = broker;
        this.subscriptions = subscriptions;
        this.statuses = statuses;
    }

    @Override
    public void install(Connection connection, ClientContext context, ClientPipeline pipeline) {
        OfConnection interceptor = new OfConnection(connection.client);
        context.addUnsubscribeInboundInterceptor(interceptor);
        context.addUnsubackOutboundInterceptor(interceptor);
    }

    private final class OfConnection implements UnsubscribeInboundInterceptor, UnsubackOutboundInterceptor {
        private final String client;

        /** By packet id; each completes when the edge has removed the subscriptions. */
        private final Map<Integer, CompletableFuture<Answer>> answers = new HashMap<>();

        OfConnection(String client) {
            this.client = client;
        }

        @Override
        public void onInboundUnsubscribe(UnsubscribeInboundInput input, UnsubscribeInboundOutput output) {
            UnsubscribePacket packet = input.getUnsubscribePacket();
            List<String> filters = packet.getTopicFilters();
            Optional<String> misspelled = UserPropertySpelling.check(packet.getUserProperties());
            if (misspelled.isPresent()) {
                output.getUnsubscribePacket()
                        .setTopicFilters(IntStream.range(0, filters.size())
                                .mapToObj(HiddenTopics::placeholder)
                                .toList());
                answers.put(
                        packet.getPacketIdentifier(),
                        CompletableFuture.completedFuture(new Answer(codes(filters, List.of(), Set.of()), misspelled)));
                return;
            }
            List<String> ids = packet.getUserProperties().getAllForName(UserPropertyNames.DEFAULT.neighborhoodId());
            List<String> rewritten = rewrite(filters, ids);
            if (!rewritten.equals(filters)) {
                output.getUnsubscribePacket().setTopicFilters(rewritten);
            }
            // only HiveMQ has all topic filters that begin with $; it answers before it gets this packet
            CompletionStage<Set<String>> stored = filters.stream().anyMatch(filter -> filter.startsWith("$"))
                    ? broker.topicFilters(client)
                            .thenApply(all ->
                                    rewritten.stream().filter(all::contains).collect(Collectors.toSet()))
                    : CompletableFuture.completedStage(Set.of());
            filters.stream().filter(HiddenTopics::isStatus).forEach(filter -> statuses.unsubscribe(client, filter));
            answers.put(
                    packet.getPacketIdentifier(),
                    subscriptions.unsubscribe(client, filters, ids).thenCompose(removed -> removeHidden(
                                    removed, rewritten)
                            .thenCombine(
                                    stored,
                                    (done, had) -> new Answer(codes(filters, removed, had), Optional.empty()))));
        }

        /** A topic filter that is named twice is found once, as if there were two packets (MQTT 5.0 §3.10.4). */
        private static List<UnsubackReasonCode> codes(
                List<String> filters, List<Subscription> removed, Set<String> stored) {
            Set<String> existed = new HashSet<>(stored);
            removed.forEach(subscription -> existed.add(subscription.filter().text()));
            List<UnsubackReasonCode> codes = new ArrayList<>();
            for (String filter : filters) {
                codes.add(
                        existed.remove(filter)
                                ? UnsubackReasonCode.SUCCESS
                                : UnsubackReasonCode.NO_SUBSCRIPTIONS_EXISTED);
            }
            return codes;
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
        public void onOutboundUnsuback(UnsubackOutboundInput input, UnsubackOutboundOutput output) {
            CompletableFuture<Answer> pending =
                    answers.remove(input.getUnsubackPacket().getPacketIdentifier());
            if (pending == null) {
                return;
            }
            // none for MQTT 3, and errors if HiveMQ has failed
            boolean succeeded = input.getUnsubackPacket().getReasonCodes().contains(UnsubackReasonCode.SUCCESS);
            Async<UnsubackOutboundOutput> held = output.async(SLACK);
            pending.thenAccept(answer -> {
                        if (succeeded) {
                            output.getUnsubackPacket().setReasonCodes(answer.codes());
                            answer.reason().ifPresent(output.getUnsubackPacket()::setReasonString);
                        }
                    })
                    .whenComplete((ok, failure) -> held.resume());
        }

        private List<String> rewrite(List<String> filters, List<String> ids) {
            List<String> rewritten = new ArrayList<>(filters.size());
            for (int i = 0; i < filters.size(); i++) {
                String filter = filters.get(i);
                if (HiddenTopics.isHidden(filter)) {
                    rewritten.add(HiddenTopics.placeholder(i));
                } else {
                    rewritten.add(
                            ids.isEmpty() || HiddenTopics.isStatus(filter)
                                    ? filter
                                    : HiddenTopics.hideSubscribed(client, ids.get(0), filter));
                }
            }
            return rewritten;
        }

        private CompletionStage<Void> removeHidden(List<Subscription> removed, List<String> inPacket) {
            Set<String> hidden = new LinkedHashSet<>();
            for (Subscription subscription : removed) {
                if (subscription.isHidden()) {
                    hidden.add(subscription.brokerFilter());
                }
            }
            inPacket.forEach(hidden::remove);
            return hidden.isEmpty()
                    ? CompletableFuture.completedStage(null)
                    : broker.removeSubscriptions(client, hidden);
        }
    }
}
