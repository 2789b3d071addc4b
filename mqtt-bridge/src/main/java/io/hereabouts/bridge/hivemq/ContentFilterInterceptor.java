package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.interceptor.publish.PublishOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.publish.parameter.PublishOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.publish.parameter.PublishOutboundOutput;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.delivery.Outbox;
import io.hereabouts.bridge.filter.ContentFilter;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies a client's content filters to the messages that HiveMQ delivers itself: those without entity and location.
 * HiveMQ has a subscription with nothing but a content filter under its plain topic filter, and each copy is tested on
 * its way out. A named subscription gets a copy of its own, which passes HiveMQ's queue again and then gets its prefix.
 * What was queued for a subscription that HiveMQ no longer has is dropped, because its content filter is unknown. The
 * interceptor is added only to the connections of a session that has, or had, such a subscription. Thread-safe.
 */
final class ContentFilterInterceptor implements PublishOutboundInterceptor {

    private static final long NANOS_PER_MESSAGE = 250_000;
    private static final long NANOS_PER_BYTE = 500;
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

    private final EdgeRuntime runtime;
    private final HiveMqBroker broker;
    private final String client;
    private final Connection connection;
    private final ClientContext context;
    private final CpuQuotas.Quota quota;

    /** Those that HiveMQ may have already, and send retained messages for, while the edge does not serve them yet. */
    private final List<Subscription> requested = new CopyOnWriteArrayList<>();

    /** Those that HiveMQ delivers to; empty until this is installed. */
    private volatile List<Subscription> served = List.of();

    private final AtomicBoolean installed = new AtomicBoolean();

    ContentFilterInterceptor(EdgeRuntime runtime, HiveMqBroker broker, Connection connection, ClientContext context) {
        this.runtime = runtime;
        this.broker = broker;
        this.client = connection.client;
        this.connection = connection;
        this.quota = connection.openQuota();
        this.context = context;
    }

    /** HiveMQ has a session from before, and may have queued messages for it. To be called before it is prepared. */
    void resumed() {
        broker.ifFiltered(client, this::install);
    }

    /** A SUBSCRIBE asks for it; {@link #answered} has to follow. */
    void requested(Subscription wanted) {
        if (wanted.constraint().isContentOnly()) {
            install();
        }
        if (installed.get() && !wanted.isHidden()) {
            requested.add(wanted);
        }
    }

    void answered(Collection<Subscription> wanted) {
        wanted.forEach(requested::remove);
    }

    /**
     * Takes the client's subscriptions after a change, and makes HiveMQ's agree: several may have one topic filter
     * there. For the edge's thread.
     */
    CompletionStage<Void> update(SubscriptionTable table) {
        if (!installed.get() && !table.anyOf(client, each -> each.constraint().contentFilter() != null)) {
            return CompletableFuture.completedStage(null);
        }
        List<Subscription> before = served;
        List<Subscription> now =
                table.ofClient(client).stream().filter(each -> !each.isHidden()).toList();
        if (now.stream().anyMatch(each -> each.constraint().isContentOnly())) {
            install();
        } else if (!installed.get()) {
            return CompletableFuture.completedStage(null);
        }
        Set<String> kept = Stream.concat(now.stream(), requested.stream())
                .map(Subscription::brokerFilter)
                .collect(Collectors.toSet());
        List<Subscription> gone = before.stream()
                .filter(each -> !kept.contains(each.brokerFilter()))
                .toList();
        // until HiveMQ has dropped them, what it sends for them is still tested
        List<Subscription> meanwhile =
                Stream.concat(now.stream(), gone.stream()).toList();
        served = meanwhile;
        return broker.unsubscribe(client, gone)
                .thenCompose(done -> broker.subscribe(client, now))
                .thenRunAsync(() -> served = served.equals(meanwhile) ? now : served, runtime.loop());
    }

    private void install() {
        if (installed.compareAndSet(false, true)) {
            context.addPublishOutboundInterceptor(this);
        }
    }

    /** HiveMQ runs the tasks of one client id one after the other. */
    @Override
    public void onOutboundPublish(PublishOutboundInput input, PublishOutboundOutput output) {
        PublishPacket publish = input.getPublishPacket();
        if (publish.getTopic().startsWith(HiddenTopics.FILTERED)) {
            String topic = publish.getTopic().substring(HiddenTopics.FILTERED.length());
            output.getPublishPacket().setTopic(topic);
            identify(
                    subscriptions()
                            .filter(each -> each.constraint().isByTopic()
                                    && each.subscribed().topicFilter().matches(topic))
                            .toList(),
                    output);
            return;
        }
        // the edge has tested its own
        if (publish.getPacketId() >= Outbox.FIRST_PACKET_ID || HiddenTopics.isStatus(publish.getTopic())) {
            return;
        }
        List<Subscription> matching = subscriptions()
                .filter(each -> each.topicFilter().matches(publish.getTopic()))
                .toList();
        // what has been sent once has to be completed (MQTT 5.0 §3.10.4)
        if (matching.isEmpty() && !publish.getDupFlag()) {
            dropUnlessSubscribed(publish.getTopic(), output);
            return;
        }
        if (matching.stream().noneMatch(Subscription::isConstrained)) {
            return;
        }
        Map<Boolean, List<Subscription>> byTopic = test(matching, publish).stream()
                .collect(Collectors.partitioningBy(each -> each.constraint().isByTopic()));
        List<Subscription> passed = byTopic.getOrDefault(false, List.of());
        // one that was sent before has its copies queued, and QoS 2 allows no second
        if (!publish.getDupFlag() || passed.isEmpty() || publish.getQos() != Qos.EXACTLY_ONCE) {
            queueCopies(byTopic.getOrDefault(true, List.of()), publish);
        }
        if (passed.isEmpty()) {
            output.preventPublishDelivery();
            return;
        }
        UserPropertyNames names = runtime.config().names();
        passed.stream()
                .flatMap(each -> Stream.ofNullable(each.constraint().id()))
                .distinct()
                .forEach(name -> output.getPublishPacket()
                        .getUserProperties()
                        .addUserProperty(
                                name.kind() == NameKind.GEOFENCE_ID ? names.geofenceId() : names.neighborhoodId(),
                                name.value()));
        identify(passed, output);
    }

    /** HiveMQ may have a subscription that the edge does not know, such as one that another extension has added. */
    private void dropUnlessSubscribed(String topic, PublishOutboundOutput output) {
        Async<PublishOutboundOutput> held = output.async(LOOKUP_TIMEOUT, TimeoutFallback.SUCCESS);
        var unused = broker.isSubscribed(client, topic).thenAccept(subscribed -> {
            if (!subscribed) {
                output.preventPublishDelivery();
            }
            held.resume();
        });
    }

    private Stream<Subscription> subscriptions() {
        return Stream.concat(requested.stream(), served.stream());
    }

    /** One for each name, at the highest QoS of its subscriptions. */
    private void queueCopies(List<Subscription> named, PublishPacket publish) {
        named.stream()
                .collect(Collectors.toMap(
                        each -> each.name().orElseThrow(),
                        each -> each.options().qos(),
                        Math::max))
                .forEach((prefix, qos) -> broker.queueCopy(
                        client,
                        publish,
                        prefix + "/" + publish.getTopic(),
                        Math.min(qos, publish.getQos().getQosNumber())));
    }

    private static void identify(List<Subscription> passed, PublishOutboundOutput output) {
        output.getPublishPacket()
                .setSubscriptionIdentifiers(passed.stream()
                        .flatMap(each -> Stream.ofNullable(each.options().identifier()))
                        .distinct()
                        .toList());
    }

    private List<Subscription> test(List<Subscription> matching, PublishPacket publish) {
        var message = new ContentFilter.Input(
                publish.getTopic(),
                "",
                publish.getUserProperties().asList().stream()
                        .map(each -> new UserProperty(each.getName(), each.getValue()))
                        .toList(),
                publish.getPayload().orElse(ByteBuffer.allocate(0)));
        List<Subscription> passed = new ArrayList<>();
        boolean skipped = false;
        quota.earn(NANOS_PER_MESSAGE + NANOS_PER_BYTE * message.size());
        for (Subscription each : matching) {
            ContentFilter filter = each.constraint().contentFilter();
            if (filter == null) {
                passed.add(each);
                continue;
            }
            message.prepare(filter);
            if (!quota.tryStart(message.worstCaseNanos(filter))) {
                skipped = true;
                continue;
            }
            ContentFilter.Verdict verdict = message.test(filter);
            quota.stop();
            if (verdict == ContentFilter.Verdict.TRUE) {
                passed.add(each);
            } else if (verdict == ContentFilter.Verdict.FAILED) {
                runtime.metrics().filterFailed();
            }
        }
        if (skipped && passed.isEmpty()) {
            runtime.metrics().dropped(DropReason.TOO_COSTLY, publish.getQos().getQosNumber());
            connection.disconnectAsTooCostly("the client's content filters take too much CPU time; use simpler ones");
        }
        return passed;
    }
}
