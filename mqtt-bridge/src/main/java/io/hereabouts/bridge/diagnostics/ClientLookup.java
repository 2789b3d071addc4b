package io.hereabouts.bridge.diagnostics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.bridge.devices.DeviceMessage;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.ops.Lookup;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@code /clients?id=ID} with what an edge knows of a client. With {@code &entity=ID}, and perhaps
 * {@code &topic=NAME}, it adds the {@link Explanation} why the client gets such publications or not. With
 * {@code location}, {@code geofence} or {@code payload} it adds the checks of a {@link Probe} instead, and the
 * {@link RuleReport} of a device rule that matches. Thread-safe.
 */
public final class ClientLookup implements Lookup {

    /** The path of the endpoint. */
    public static final String PATH = "/clients";

    private static final String ENTITY = "entity";
    private static final String TOPIC = "topic";
    private static final Set<String> OF_PROBE = Set.of("location", "geofence", "payload");
    private static final ObjectMapper JSON = new ObjectMapper();

    private final ClientReports clients;
    private final Devices devices;
    private final Explanation.@Nullable Stack stack;
    /** An explanation reads whole Kafka topics, on one of the threads that health is answered by. */
    private final Semaphore explaining = new Semaphore(2);

    /** @param stack null for a field edge */
    public ClientLookup(ClientReports clients, Devices devices, Explanation.@Nullable Stack stack) {
        this.devices = devices;
        this.clients = clients;
        this.stack = stack;
    }

    @Override
    public Optional<JsonNode> of(String client, Map<String, String> more) throws TimeoutException {
        if (more.isEmpty()) {
            return clients.of(client).map(ClientLookup::json);
        }
        if (!Collections.disjoint(more.keySet(), OF_PROBE)) {
            return probe(client, more);
        }
        if (!more.containsKey(ENTITY) || !Set.of(ENTITY, TOPIC).containsAll(more.keySet())) {
            throw new IllegalArgumentException("expected " + PATH + "?id=…[&entity=…[&topic=…]]");
        }
        EntityId entity = EntityId.of(more.get(ENTITY));
        TopicName topic = more.containsKey(TOPIC) ? TopicName.parse(more.get(TOPIC)) : null;
        Optional<ClientReport> report = clients.of(client);
        if (report.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(json(report.get()).set("aboutEntity", JSON.valueToTree(explain(client, entity, topic))));
    }

    private Optional<JsonNode> probe(String client, Map<String, String> given) {
        ByteBuffer payload = StandardCharsets.UTF_8.encode(given.getOrDefault("payload", ""));
        Optional<RuleReport> rule = Optional.ofNullable(given.get(TOPIC))
                .map(topic -> RuleReport.of(devices.current(), new DeviceMessage(topic, payload, "", "")))
                .filter(report -> report.rule() != null);
        Map<String, String> all = new HashMap<>(given);
        rule.map(RuleReport::entity).ifPresent(entity -> all.putIfAbsent(ENTITY, entity));
        rule.map(RuleReport::location).ifPresent(location -> all.putIfAbsent("location", location));
        Probe probe = Probe.of(all);
        return clients.of(client).map(report -> {
            ObjectNode json = json(report);
            rule.ifPresent(matched -> json.set("deviceRule", JSON.valueToTree(matched)));
            return json.set("checks", JSON.valueToTree(clients.check(client, probe)));
        });
    }

    private List<Explanation.Path> explain(String client, EntityId entity, @Nullable TopicName topic)
            throws TimeoutException {
        if (stack == null) {
            throw new IllegalArgumentException("a field edge has no routers to ask about an entity");
        }
        if (!explaining.tryAcquire()) {
            throw new TimeoutException("other explanations are under way, try again");
        }
        try {
            return Explanation.of(stack, client, entity, topic, Clock.systemUTC());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while asking Kafka", e);
        } finally {
            explaining.release();
        }
    }

    private static ObjectNode json(ClientReport report) {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("client", report.client())
                .put("connected", report.connected());
        ArrayNode subscriptions = json.putArray("subscriptions");
        report.subscriptions().forEach(s -> subscriptions
                .addObject()
                .put("topicFilter", s.subscription().subscribed().text())
                .put("neighborhoodId", s.subscription().name().orElse(""))
                .put("qos", s.subscription().options().qos())
                .put("waitingFor", s.waitingFor()));
        json.putObject("deliveries")
                .put("inFlight", report.backlog().inFlight())
                .put("waiting", report.backlog().waiting());
        report.lastDrop().ifPresent(drop -> json.putObject("lastDrop")
                .put("reason", drop.reason().tag())
                .put("qos", drop.qos())
                .put("at", Instant.ofEpochMilli(drop.at()).toString()));
        return json;
    }
}
