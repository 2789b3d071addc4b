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
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;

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

    private final EdgeRuntime runtime;
    private final HiveMqBroker broker;
    private final SubscriptionService subscriptions;

    UnsubscribeInterceptor(EdgeRuntime runtime, HiveMqBroker broker, SubscriptionService subscriptions) {
        this.runtime = runtime;
        this.broker = broker;
        this.subscriptions = subscriptions;
    }

    @Override
    public void install(Connection connection, ClientContext context) {
        OfConnection interceptor = new OfConnection(connection.client, connection.number, connection.contentFilters());
        context.addUnsubscribeInboundInterceptor(interceptor);
        context.addUnsubackOutboundInterceptor(interceptor);
    }

    private final class OfConnection implements UnsubscribeInboundInterceptor, UnsubackOutboundInterceptor {
        private final String client;
        private final long connection;
        private final ContentFilterInterceptor contentFilters;

        /** By packet id; each completes when the edge has removed the subscriptions. */
        private final Map<Integer, CompletableFuture<Answer>> answers = new HashMap<>();

        OfConnection(String client, long connection, ContentFilterInterceptor contentFilters) {
            this.contentFilters = contentFilters;
            this.connection = connection;
            this.client = client;
        }

        @Override
        public void onInboundUnsubscribe(UnsubscribeInboundInput input, UnsubscribeInboundOutput output) {
            UnsubscribePacket packet = input.getUnsubscribePacket();
            List<String> filters = packet.getTopicFilters();
            UserPropertyNames names = runtime.config().names();
            Optional<String> misspelled = UserPropertySpelling.check(packet.getUserProperties(), names);
            if (misspelled.isPresent()) {
                output.getUnsubscribePacket()
                        .setTopicFilters(IntStream.range(0, filters.size())
                                .mapToObj(HiddenTopics::placeholder)
                                .toList());
                answers.put(
                        packet.getPacketIdentifier(),
                        CompletableFuture.completedFuture(new Answer(codes(filters, List.of()), misspelled)));
                return;
            }
            List<String> ids = Stream.of(names.neighborhoodId(), names.geofenceId())
                    .flatMap(name -> packet.getUserProperties().getAllForName(name).stream())
                    .toList();
            List<String> rewritten = rewrite(filters, ids);
            if (!rewritten.equals(filters)) {
                output.getUnsubscribePacket().setTopicFilters(rewritten);
            }
            answers.put(
                    packet.getPacketIdentifier(),
                    subscriptions.unsubscribe(client, connection, filters, ids).thenCompose(removed -> removeHidden(
                                    removed, rewritten)
                            .thenApply(done -> new Answer(codes(filters, removed), Optional.empty()))));
        }

        /** A topic filter that is named twice is found once, as if there were two packets (MQTT 5.0 §3.10.4). */
        private static List<UnsubackReasonCode> codes(List<String> filters, List<Subscription> removed) {
            Set<String> existed = new HashSet<>();
            removed.forEach(
                    subscription -> existed.add(subscription.subscribed().text()));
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
                            ids.isEmpty() || ids.contains("") || HiddenTopics.isStatus(filter)
                                    ? filter
                                    : HiddenTopics.hideSubscribed(client, ids.get(0), filter));
                }
            }
            return rewritten;
        }

        private CompletionStage<Void> removeHidden(List<Subscription> removed, List<String> inPacket) {
            return broker.unsubscribe(
                            client,
                            removed.stream()
                                    .filter(each -> each.isHidden() && !inPacket.contains(each.brokerFilter()))
                                    .toList())
                    .thenComposeAsync(done -> contentFilters.update(subscriptions.table()), runtime.loop());
        }
    }
}
