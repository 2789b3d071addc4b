package io.hereabouts.bridge.publish;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides on a PUBLISH that names an entity. Some refusals need a DISCONNECT, because MQTT 5 allows few reason codes in
 * a PUBACK (§3.4.2.1) or PUBREC: "packet too large", for example, exists for DISCONNECT only. Immutable and
 * thread-safe.
 */
public final class PublishRules {

    /** What to do with the PUBLISH. */
    public sealed interface Decision permits Accept, Refuse {}

    /** It goes to Kafka under this entity. */
    public record Accept(EntityId entity) implements Decision {}

    /**
     * It is refused: at QoS 0 dropped and counted, else answered.
     *
     * @param code a PUBACK's reason code, or a DISCONNECT's
     */
    public record Refuse(Reason reason, ReasonCode code, String text) implements Decision {}

    /** Why publications are refused; also the tag of the counter. */
    public enum Reason {
        SECOND_ENTITY,
        BAD_ENTITY,
        NOT_AUTHORIZED,
        TOO_LARGE,
        UNKNOWN_ENTITY,
        RETAINED_FULL,
        KAFKA_DOWN,
        LOCATION,
        GEOFENCE,
        EVENT_TIME,
        TOO_COSTLY,
        NOT_ACTIVE,
        JOURNAL_FULL,
        DOLLAR_TOPIC,
        TOPIC_NAME,
        MALFORMED,
        BUG
    }

    /**
     * What the decision depends on of a PUBLISH or a will.
     *
     * @param otherBytes of topic, user properties, response topic, correlation data and content type
     * @param entities the values of the {@code entity} properties
     */
    public record Facts(String topic, int qos, int payloadBytes, long otherBytes, List<String> entities) {}

    private static final int AT_LEAST_ONCE = 1;
    private static final int EXACTLY_ONCE = 2;

    /** The Kafka topic takes 2 MiB; the rest is for client id, entity and the other fields of the record. */
    private static final int MAX_TOTAL_BYTES = 2_000_000;

    private final String property;
    private final int maxPayloadBytes;
    private final Predicate<EntityId> known;
    private final BooleanSupplier kafkaDown;
    private final Supplier<Optional<String>> full;

    /**
     * @param property the user property that names the entity, for the texts of refusals
     * @param known whether an entity may be published about
     * @param kafkaDown whether Kafka is known not to answer
     * @param full see {@link Publishing.Sink#full}
     */
    PublishRules(
            String property,
            int maxPayloadBytes,
            Predicate<EntityId> known,
            BooleanSupplier kafkaDown,
            Supplier<Optional<String>> full) {
        this.full = full;
        this.property = property;
        this.maxPayloadBytes = maxPayloadBytes;
        this.known = known;
        this.kafkaDown = kafkaDown;
    }

    /**
     * Decides on a message with at least one entity; a refusal names the first thing that is wrong.
     *
     * @param permitted whether the client may publish to the topic about an entity
     */
    public Decision decide(Facts facts, Predicate<EntityId> permitted) {
        Decision decision = decideWill(facts, permitted);
        // at QoS 2 it is accepted nevertheless, and written when Kafka answers
        Optional<Refuse> refusal =
                decision instanceof Accept ? unavailable(facts.qos() != EXACTLY_ONCE) : Optional.empty();
        return refusal.isPresent() ? refusal.get() : decision;
    }

    /** As {@link #decide}, for a will: it is published later, so Kafka's present state does not matter. */
    public Decision decideWill(Facts facts, Predicate<EntityId> permitted) {
        if (facts.entities().size() > 1) {
            return new Refuse(
                    Reason.SECOND_ENTITY,
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    "user property '" + property + "': expected one, found "
                            + facts.entities().size());
        }
        EntityId entity;
        try {
            entity = EntityId.of(facts.entities().get(0));
        } catch (IllegalArgumentException e) {
            return new Refuse(
                    Reason.BAD_ENTITY,
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    "user property '" + property + "': " + e.getMessage());
        }
        Refuse tooLarge = tooLarge(facts.payloadBytes(), facts.otherBytes(), "with '" + property + "'");
        if (tooLarge != null) {
            return tooLarge;
        }
        if (!permitted.test(entity)) {
            return notAuthorized(facts.topic(), Optional.of(entity));
        }
        if (!known.test(entity)) {
            return new Refuse(
                    Reason.UNKNOWN_ENTITY,
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    "user property '" + property + "': the world has no entity " + entity);
        }
        return new Accept(entity);
    }

    /** Checks a message without entity on a bridged topic. */
    public Optional<Refuse> checkBridged(Facts facts) {
        return checkBridgedWill(facts).or(() -> unavailable(facts.qos() == AT_LEAST_ONCE));
    }

    /** As {@link #checkBridged}, for a will. */
    public Optional<Refuse> checkBridgedWill(Facts facts) {
        return checkSize(facts, "on a topic of bridge.topics");
    }

    /** Checks a message without entity that has a location or a geofence. */
    public Optional<Refuse> checkLocated(Facts facts) {
        return checkLocatedWill(facts).or(() -> unavailable(facts.qos() != EXACTLY_ONCE));
    }

    /** As {@link #checkLocated}, for a will. */
    public Optional<Refuse> checkLocatedWill(Facts facts) {
        return checkSize(facts, "with a location or a geofence");
    }

    private Optional<Refuse> checkSize(Facts facts, String where) {
        return Optional.ofNullable(tooLarge(facts.payloadBytes(), facts.otherBytes(), where));
    }

    /** Checks the topic name and the Response Topic of any PUBLISH or will, by the rules of {@link TopicName}. */
    public static Optional<Refuse> checkTopicNames(String topic, Optional<String> responseTopic) {
        return checkTopicName(topic, "")
                .or(() -> responseTopic.flatMap(name -> checkTopicName(name, "Response Topic: ")));
    }

    private static Optional<Refuse> checkTopicName(String name, String where) {
        try {
            TopicName.parse(name);
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(new Refuse(Reason.TOPIC_NAME, ReasonCode.TOPIC_NAME_INVALID, where + e.getMessage()));
        }
    }

    /** The refusal for a client that may not publish this. It is the same whether or not the world has the entity. */
    public static Refuse notAuthorized(String topic, Optional<EntityId> entity) {
        return new Refuse(
                Reason.NOT_AUTHORIZED,
                ReasonCode.NOT_AUTHORIZED,
                "not authorized to publish to " + topic
                        + entity.map(id -> " about " + id).orElse(""));
    }

    private Optional<Refuse> unavailable(boolean needsKafka) {
        return needsKafka && kafkaDown.getAsBoolean()
                ? Optional.of(new Refuse(
                        Reason.KAFKA_DOWN, ReasonCode.QUOTA_EXCEEDED, "Kafka does not answer, try again later"))
                : full.get().map(why -> new Refuse(Reason.JOURNAL_FULL, ReasonCode.QUOTA_EXCEEDED, why));
    }

    private @Nullable Refuse tooLarge(int payloadBytes, long otherBytes, String where) {
        if (payloadBytes > maxPayloadBytes) {
            return new Refuse(
                    Reason.TOO_LARGE,
                    ReasonCode.PACKET_TOO_LARGE,
                    "payload has " + payloadBytes + " bytes, the limit " + where + " is " + maxPayloadBytes);
        }
        long total = payloadBytes + otherBytes;
        return total > MAX_TOTAL_BYTES
                ? new Refuse(
                        Reason.TOO_LARGE,
                        ReasonCode.PACKET_TOO_LARGE,
                        "payload, topic and properties have " + total + " bytes, the limit " + where + " is "
                                + MAX_TOTAL_BYTES)
                : null;
    }
}
