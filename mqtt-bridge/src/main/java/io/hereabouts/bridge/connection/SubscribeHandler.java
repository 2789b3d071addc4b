package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the SUBSCRIBE and UNSUBSCRIBE packets of one connection, and builds the SUBACK and UNSUBACK for each.
 *
 * <p>A packet with many topic filters is executed in parts, like a sequence of packets with one common answer (MQTT 5.0
 * §3.8.4). Each part waits until the previous part is done. A large packet therefore occupies a shared thread no longer
 * at a time than a small packet, and each part has the whole {@code edge.subscribe-timeout}.
 */
final class SubscribeHandler implements SubscribeIntake {

    private static final Logger LOG = LoggerFactory.getLogger(SubscribeHandler.class);

    private static final int FILTERS_PER_PART = 1_000;

    /** More topic filters than fit into the memory for one client's subscriptions. */
    private static final int MAX_TOPIC_FILTERS = 100_000;

    /**
     * The limit on the length of the user properties times the number of topic filters, because every user property
     * applies to every topic filter. Descriptors of this length fill the memory for one client's subscriptions.
     */
    private static final long MAX_APPLIED_CHARACTERS = 8 << 20;

    /** The length that each user property counts in addition to its value. */
    private static final int CHARACTERS_PER_PROPERTY = 16;

    private static final int MAX_REASONS = 100;

    private final Client client;
    private final ClientTransport transport;
    private final SubscribeRules rules;
    private final Executor parsers;
    private final CpuQuotas.Quota quota;
    private final SubscriptionService subscriptions;
    private final StatusTopics statuses;
    private final Refusals refusals;
    private final SubscriptionService.Subscriber subscriber;

    /** A future that completes when the next part of a packet may begin. It keeps the packets in order. */
    private CompletableFuture<?> turn = CompletableFuture.completedFuture(null);

    /** A future that completes when the latest UNSUBACK is sent. The next UNSUBACK waits for it, to keep the order. */
    private CompletableFuture<Void> answered = CompletableFuture.completedFuture(null);

    SubscribeHandler(
            Client client,
            ClientTransport transport,
            SubscribeRules rules,
            Executor parsers,
            CpuQuotas.Quota quota,
            SubscriptionService subscriptions,
            StatusTopics statuses,
            Refusals refusals) {
        this.client = client;
        this.transport = transport;
        this.rules = rules;
        this.parsers = parsers;
        this.quota = quota;
        this.subscriptions = subscriptions;
        this.statuses = statuses;
        this.refusals = refusals;
        this.subscriber = subscriptions.subscriber(client.id(), client.connection());
    }

    @Override
    public void subscribe(SubscribePacket packet, Consumer<SubscribePacket.Answer> suback) {
        if (disconnectIfTooLarge(packet.topicFilters(), packet.properties())) {
            return;
        }
        var answer = new PendingSuback(packet.filters().size(), suback);
        var _ = inParts(
                        packet.filters(),
                        parsers,
                        part -> activate(new SubscribePacket(part, packet.properties()), answer))
                .exceptionally(failure -> {
                    LOG.error("Failed to process a SUBSCRIBE from client {}", client.id(), failure);
                    disconnect("bug", ReasonCode.UNSPECIFIED_ERROR, "internal error");
                    return null;
                });
    }

    /**
     * Executes the parts of a packet one after another, and completes the result when the last part is done. The next
     * packet begins as soon as the last part has begun, so that pipelined packets can share a commit to Kafka.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The nested future tells the beginning of a part from its end.
    private <T> CompletableFuture<Void> inParts(
            List<T> filters, Executor executor, Function<List<T>, CompletableFuture<Void>> execute) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (int from = 0; from < filters.size(); from += FILTERS_PER_PART) {
            int to = Math.min(filters.size(), from + FILTERS_PER_PART);
            List<T> part = filters.subList(from, to);
            var begun = turn.thenApplyAsync(previous -> execute.apply(part), executor);
            done = begun.thenCompose(Function.identity());
            turn = to == filters.size() ? begun : done;
        }
        return done;
    }

    /** Executes one part of a SUBSCRIBE. The result never completes if the client is disconnected. */
    private CompletableFuture<Void> activate(SubscribePacket packet, PendingSuback suback) {
        var done = new CompletableFuture<Void>();
        if (disconnectIfMalformed(packet.topicFilters())) {
            return done;
        }
        List<SubscribeRules.Decision> decisions = rules.decide(client, packet, quota);
        List<Subscription> wanted = new ArrayList<>();
        for (SubscribeRules.Decision decision : decisions) {
            switch (decision) {
                case SubscribeRules.Serve serve -> wanted.add(serve.wanted());
                case SubscribeRules.Refuse refuse ->
                    refusals.count(client, "subscribe", refuse.tag(), refuse.code(), refuse.text());
            }
        }
        String warning = rules.warningAbout(client, wanted);
        subscriber.subscribe(wanted, verdicts -> {
            for (SubscribeResult verdict : verdicts) {
                if (verdict.code() != ReasonCode.SUCCESS) {
                    refusals.report(client, "subscribe", "not_active", verdict.reason());
                }
            }
            suback.add(decisions, verdicts.iterator(), statusOf(wanted), warning);
            if (client.protocol().isMqtt3() && suback.codes.contains(ReasonCode.QUOTA_EXCEEDED)) {
                // The client is disconnected because many MQTT 3 clients ignore a failure in a SUBACK, but subscribe
                // again when they reconnect.
                transport.disconnect(ReasonCode.QUOTA_EXCEEDED, suback.reason());
            } else {
                suback.sendIfComplete();
                done.complete(null);
            }
        });
        return done;
    }

    /**
     * Returns the resolver's warning and the entity count for the first of these subscriptions that a resolver is
     * concerned with. Must be called on the edge loop.
     */
    private StatusTopics.Summary statusOf(List<Subscription> wanted) {
        return wanted.stream()
                .filter(each -> each.constraint().described().hasMembers())
                .findFirst()
                .map(statuses::summary)
                .orElse(new StatusTopics.Summary("", OptionalInt.empty()));
    }

    /** Collects the content of a SUBACK from the parts of its SUBSCRIBE. Confined to the edge loop. */
    private final class PendingSuback {
        private final int topicFilters;
        private final Consumer<SubscribePacket.Answer> send;
        private final List<ReasonCode> codes = new ArrayList<>();
        private final Set<String> reasons = new LinkedHashSet<>();
        private OptionalInt entities = OptionalInt.empty();

        PendingSuback(int topicFilters, Consumer<SubscribePacket.Answer> send) {
            this.topicFilters = topicFilters;
            this.send = send;
        }

        void add(
                List<SubscribeRules.Decision> decisions,
                Iterator<SubscribeResult> ofServed,
                StatusTopics.Summary neighborhood,
                String warning) {
            for (SubscribeRules.Decision decision : decisions) {
                SubscribeResult verdict = decision instanceof SubscribeRules.Refuse refuse
                        ? new SubscribeResult(refuse.code(), refuse.text())
                        : ofServed.next();
                codes.add(verdict.code());
                addReason(verdict.reason());
            }
            addReason(neighborhood.warning());
            addReason(warning);
            entities = entities.isPresent() ? entities : neighborhood.entities();
        }

        private void addReason(String reason) {
            if (!reason.isEmpty() && reasons.size() < MAX_REASONS) {
                reasons.add(reason);
            }
        }

        String reason() {
            return String.join("; ", reasons);
        }

        void sendIfComplete() {
            if (codes.size() == topicFilters) {
                Map<String, String> properties = entities.isEmpty()
                        ? Map.of()
                        : Map.of(rules.names().entities(), String.valueOf(entities.getAsInt()));
                send.accept(new SubscribePacket.Answer(codes, reason(), properties));
            }
        }
    }

    @Override
    public void unsubscribe(UnsubscribePacket packet, Consumer<UnsubscribePacket.Answer> unsuback) {
        List<String> filters = packet.topicFilters();
        if (disconnectIfTooLarge(filters, packet.properties()) || disconnectIfMalformed(filters)) {
            return;
        }
        UserPropertyNames names = rules.names();
        Optional<String> misspelled = UserPropertySpelling.check(packet.properties(), names);
        if (misspelled.isPresent()) {
            answered = answered.thenRun(() ->
                    unsuback.accept(new UnsubscribePacket.Answer(unsubackCodes(filters, List.of()), misspelled.get())));
            return;
        }
        List<String> ids = Stream.of(names.neighborhoodId(), names.geofenceId())
                .flatMap(name -> packet.properties().values(name).stream())
                .toList();
        List<Subscription> removed = new ArrayList<>();
        answered = inParts(
                        filters,
                        Runnable::run,
                        part -> subscriptions
                                .unsubscribe(client.id(), client.connection(), part, ids)
                                .thenAccept(removed::addAll))
                .runAfterBoth(
                        answered,
                        () -> unsuback.accept(new UnsubscribePacket.Answer(unsubackCodes(filters, removed), "")));
    }

    /**
     * Returns the reason code of the UNSUBACK for each topic filter. If a topic filter is listed twice, only the first
     * occurrence succeeds, as if there were two packets (MQTT 5.0 §3.10.4).
     */
    private static List<ReasonCode> unsubackCodes(List<String> filters, List<Subscription> removed) {
        Set<String> existed = new HashSet<>();
        removed.forEach(subscription -> existed.add(subscription.subscribed().text()));
        List<ReasonCode> codes = new ArrayList<>();
        for (String filter : filters) {
            codes.add(existed.remove(filter) ? ReasonCode.SUCCESS : ReasonCode.NO_SUBSCRIPTION_EXISTED);
        }
        return codes;
    }

    private boolean disconnectIfMalformed(List<String> filters) {
        try {
            filters.forEach(SubscribedFilter::parse);
            return false;
        } catch (IllegalArgumentException e) {
            disconnect("malformed_topic_filter", ReasonCode.TOPIC_FILTER_INVALID, String.valueOf(e.getMessage()));
            return true;
        }
    }

    private boolean disconnectIfTooLarge(List<String> filters, UserProperties properties) {
        long propertyCharacters = properties.all().stream()
                .mapToLong(each -> CHARACTERS_PER_PROPERTY + each.getValue().length())
                .sum();
        boolean tooLarge =
                filters.size() > MAX_TOPIC_FILTERS || filters.size() * propertyCharacters > MAX_APPLIED_CHARACTERS;
        if (tooLarge) {
            disconnect(
                    "too_costly",
                    ReasonCode.QUOTA_EXCEEDED,
                    "a SUBSCRIBE or UNSUBSCRIBE may have " + MAX_TOPIC_FILTERS
                            + " topic filters, and fewer with many or long user properties; send several packets");
        }
        return tooLarge;
    }

    private void disconnect(String tag, ReasonCode code, String reason) {
        refusals.count(client, "subscribe", tag, code, reason);
        transport.disconnect(code, reason);
    }
}
