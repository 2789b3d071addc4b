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
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes the SUBSCRIBE and UNSUBSCRIBE packets of one connection, and builds the SUBACK and UNSUBACK for each. */
final class SubscribeHandler implements SubscribeIntake {

    private static final Logger LOG = LoggerFactory.getLogger(SubscribeHandler.class);

    // These limits bound the work for one packet. Every user property applies to every topic filter, so the work grows
    // with the number of such pairs.
    private static final int MAX_TOPIC_FILTERS = 1_000;
    private static final long MAX_PAIRS = 20_000;
    private static final long MAX_CHARACTERS_OF_PAIRS = 8_000_000;

    private final Client client;
    private final ClientTransport transport;
    private final SubscribeRules rules;
    private final Executor parsers;
    private final CpuQuotas.Quota quota;
    private final SubscriptionService subscriptions;
    private final StatusTopics statuses;
    private final Refusals refusals;
    private final SubscriptionService.Subscriber subscriber;

    /**
     * A future that completes when the latest SUBSCRIBE is parsed. The next SUBSCRIBE is chained to this future, so
     * that a connection's packets are parsed one at a time and in order.
     */
    private CompletableFuture<Void> parsed = CompletableFuture.completedFuture(null);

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
        parsed = parsed.thenRunAsync(() -> activate(packet, suback), parsers).exceptionally(failure -> {
            LOG.error("Failed to process a SUBSCRIBE from client {}", client.id(), failure);
            disconnect("bug", ReasonCode.UNSPECIFIED_ERROR, "internal error");
            return null;
        });
    }

    private void activate(SubscribePacket packet, Consumer<SubscribePacket.Answer> suback) {
        if (disconnectIfMalformed(packet.topicFilters())) {
            return;
        }
        List<SubscribeRules.Decision> decisions = rules.decide(client, packet, quota);
        List<Subscription> wanted = new ArrayList<>();
        for (SubscribeRules.Decision decision : decisions) {
            if (decision instanceof SubscribeRules.Serve serve) {
                wanted.add(serve.wanted());
            } else if (decision instanceof SubscribeRules.Refuse refuse) {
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
            SubscribePacket.Answer answer = answer(decisions, verdicts.iterator(), statusOf(wanted), warning);
            if (client.protocol().isMqtt3() && answer.codes().contains(ReasonCode.QUOTA_EXCEEDED)) {
                // The client is disconnected because many MQTT 3 clients ignore a failure in a SUBACK, but subscribe
                // again when they reconnect.
                transport.disconnect(ReasonCode.QUOTA_EXCEEDED, answer.reason());
            } else {
                suback.accept(answer);
            }
        });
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

    private SubscribePacket.Answer answer(
            List<SubscribeRules.Decision> decisions,
            Iterator<SubscribeResult> ofServed,
            StatusTopics.Summary neighborhood,
            String warning) {
        List<ReasonCode> codes = new ArrayList<>();
        Set<String> reasons = new LinkedHashSet<>();
        for (SubscribeRules.Decision decision : decisions) {
            SubscribeResult verdict = decision instanceof SubscribeRules.Refuse refuse
                    ? new SubscribeResult(refuse.code(), refuse.text())
                    : ofServed.next();
            codes.add(verdict.code());
            reasons.add(verdict.reason());
        }
        reasons.add(neighborhood.warning());
        reasons.add(warning);
        reasons.remove("");
        OptionalInt entities = neighborhood.entities();
        return new SubscribePacket.Answer(
                codes,
                String.join("; ", reasons),
                entities.isEmpty() ? Map.of() : Map.of(rules.names().entities(), String.valueOf(entities.getAsInt())));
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
        answered = subscriptions
                .unsubscribe(client.id(), client.connection(), filters, ids)
                .thenAcceptBoth(
                        answered,
                        (removed, previous) ->
                                unsuback.accept(new UnsubscribePacket.Answer(unsubackCodes(filters, removed), "")));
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
        long propertyCount = properties.all().size();
        long filterCharacters = filters.stream().mapToLong(String::length).sum();
        long valueCharacters = properties.all().stream()
                .mapToLong(each -> each.getValue().length())
                .sum();
        boolean tooLarge = filters.size() > MAX_TOPIC_FILTERS
                || filters.size() * propertyCount > MAX_PAIRS
                || filterCharacters * propertyCount + valueCharacters * filters.size() > MAX_CHARACTERS_OF_PAIRS;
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
