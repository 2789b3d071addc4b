package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.interceptor.unsuback.UnsubackOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.unsuback.parameter.UnsubackOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.unsuback.parameter.UnsubackOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.unsubscribe.UnsubscribeInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.unsubscribe.parameter.UnsubscribeInboundInput;
import com.hivemq.extension.sdk.api.interceptor.unsubscribe.parameter.UnsubscribeInboundOutput;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles UNSUBSCRIBE packets. HiveMQ gets the packet at once, so that nothing that is published later
 * overtakes it; only the UNSUBACK waits for the edge. HiveMQ answers with a reason code for each topic filter in the
 * packet, so their number has to stay: each is replaced by one hidden topic filter, and any others are removed from
 * HiveMQ's store directly.
 */
final class UnsubscribeInterceptor implements ClientInterceptor {

    private static final Duration SLACK = Duration.ofSeconds(10);

    private final Broker broker;
    private final SubscriptionService subscriptions;
    private final StatusTopics statuses;

    UnsubscribeInterceptor(Broker broker, SubscriptionService subscriptions, StatusTopics statuses) {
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

        /** What the edge has yet to remove before the UNSUBACK, by packet id. */
        private final Map<Integer, CompletableFuture<Void>> removals = new HashMap<>();

        OfConnection(String client) {
            this.client = client;
        }

        @Override
        public void onInboundUnsubscribe(UnsubscribeInboundInput input, UnsubscribeInboundOutput output) {
            List<String> filters = input.getUnsubscribePacket().getTopicFilters();
            List<String> ids = input.getUnsubscribePacket()
                    .getUserProperties()
                    .getAllForName(UserPropertyNames.DEFAULT.neighborhoodId());
            List<String> rewritten = rewrite(filters, ids);
            if (!rewritten.equals(filters)) {
                output.getUnsubscribePacket().setTopicFilters(rewritten);
            }
            filters.stream().filter(HiddenTopics::isStatus).forEach(filter -> statuses.unsubscribe(client, filter));
            removals.put(
                    input.getUnsubscribePacket().getPacketIdentifier(),
                    subscriptions
                            .unsubscribe(client, filters, ids)
                            .thenCompose(removed -> removeHidden(removed, rewritten)));
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
        public void onOutboundUnsuback(UnsubackOutboundInput input, UnsubackOutboundOutput output) {
            CompletableFuture<Void> removal =
                    removals.remove(input.getUnsubackPacket().getPacketIdentifier());
            if (removal != null) {
                Async<UnsubackOutboundOutput> held = output.async(SLACK);
                removal.whenComplete((ok, failure) -> held.resume());
            }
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
