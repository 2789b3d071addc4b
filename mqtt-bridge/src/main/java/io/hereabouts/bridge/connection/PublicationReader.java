package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.UnrecognizedMessages;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.publish.RetainedClearing;
import io.hereabouts.bridge.publish.RetainedScope;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PositionSigns;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the message of a PUBLISH or a will into the {@link Publication} that is written to Kafka.
 *
 * <p>The steps are {@link #authorize}, {@link #placement} and {@link #record}. The first step parses no geometry, so a
 * client without a grant cannot make the edge do that work. Thread-safe.
 */
final class PublicationReader {

    /**
     * A message that has passed authorization.
     *
     * @param key the message's key in the Kafka topic {@code publications}
     * @param ofRule what the message's publish rule has read
     * @param isReplayed whether the message is marked as replayed history
     * @param scope the retained messages that the message replaces or clears
     */
    record Authorized(
            Client client,
            ApplicationMessage message,
            String key,
            Metadata ofRule,
            boolean isReplayed,
            RetainedScope scope) {

        /**
         * Returns whether the message describes the publishing client as it is now, and not an entity or history. A
         * message whose publish rule extracts an entity id never does, even if that id is missing from the message.
         */
        boolean isAboutPublisher() {
            return !isReplayed && !Keys.isEntity(key) && !ofRule.isAboutEntity();
        }

        /** Returns whether the message is live, and no user property has replaced the entity of its publish rule. */
        boolean isAboutEntityOfRule() {
            EntityId entity = ofRule.entity();
            return !isReplayed && entity != null && key.equals(entity.value());
        }
    }

    private static final String ID_SECRET = UUID.randomUUID().toString();
    private static final AtomicLong LAST_ID = new AtomicLong();

    private final EdgeId edge;
    private final UserPropertyNames names;
    private final List<String> reserved;
    private final InstantSource clock;
    private final EdgeMetrics metrics;
    private final Security security;
    private final Publishing publishing;
    private final Devices devices;
    private final UnrecognizedMessages unrecognized;
    private final FirstCopyTimes firstCopies = new FirstCopyTimes();

    PublicationReader(
            EdgeConfig config,
            InstantSource clock,
            EdgeMetrics metrics,
            Security security,
            Publishing publishing,
            Devices devices) {
        this.edge = config.edge();
        this.names = config.names();
        this.reserved = names.reserved();
        this.clock = clock;
        this.metrics = metrics;
        this.security = security;
        this.publishing = publishing;
        this.devices = devices;
        this.unrecognized = devices.unrecognized();
    }

    long now() {
        return clock.millis();
    }

    UserPropertyNames names() {
        return names;
    }

    /**
     * Validates the topic name, determines the entity from the user property or a publish rule, and checks the ACL.
     *
     * @param rule the result of {@link #matchRule}
     * @throws RefusedException if the message is invalid, or if the client may not publish it
     */
    Authorized applyRuleAndAuthorize(Client client, ApplicationMessage message, PublishRule.@Nullable Match rule)
            throws RefusedException {
        PublishRules.checkTopicNames(message.topic(), message.responseTopic());
        Metadata ofRule = rule == null ? Metadata.NONE : rule.metadata();
        if (ofRule.entity() == null
                && (rule == null || ofRule.isAboutEntity())
                && message.properties().first(names.entity()).isEmpty()) {
            noteUnrecognized(client, message);
        }
        Authorized authorized;
        try {
            authorized = authorize(client, message, ofRule, rule);
        } catch (RefusedException e) {
            // A refused message says something about its rule only if a missing value can have caused the refusal.
            if (Stream.of("entity", "geofence", "expires").anyMatch(ofRule.missing()::containsKey)) {
                noteValues(client, message, rule);
            }
            throw e;
        }
        noteValues(client, message, rule);
        return datedLikeFirstCopy(rule == null ? authorized : withoutZoneError(authorized, rule));
    }

    /** Corrects a local time that the rule reads in the wrong zone. Only an authorized message may set a clock. */
    private Authorized withoutZoneError(Authorized authorized, PublishRule.Match rule) throws RefusedException {
        Metadata read = authorized.ofRule();
        Client client = authorized.client();
        ApplicationMessage message = authorized.message();
        if (!read.zoneDoubts().exist() || isSent(message, "time")) {
            return authorized;
        }
        if (authorized.isReplayed()) {
            if (rule.lacksZoneFor(read)) {
                throw devices.problems().refuseReplay(rule);
            }
            return authorized;
        }
        Metadata corrected = devices.zoneErrors()
                .correct(
                        rule,
                        authorized.key(),
                        read,
                        error -> devices.problems().noteWrongZone(rule, message.topic(), client.id(), error));
        return new Authorized(
                client, message, authorized.key(), corrected, /* isReplayed= */ false, authorized.scope());
    }

    private void noteValues(Client client, ApplicationMessage message, PublishRule.@Nullable Match rule) {
        // An empty retained message only clears an earlier one.
        if (rule != null && !rule.derives() && (message.payload().hasRemaining() || !message.retain())) {
            devices.problems()
                    .noteValues(
                            rule,
                            message.topic(),
                            client.id(),
                            /* index= */ null,
                            rule.metadata(),
                            () -> PositionSigns.areIn(message.payload()),
                            value -> isSent(message, value));
        }
    }

    /** Authorizes a message with a valid topic name, whose rule has been evaluated already. */
    Authorized authorize(Client client, ApplicationMessage message, Metadata ofRule) throws RefusedException {
        return authorize(client, message, ofRule, /* rule= */ null);
    }

    /**
     * Gives a message with a {@code message-id} the time of its first copy. That is the time of arrival if the first
     * copy had no plausible time. Only an authorized message may decide the time of others.
     */
    Authorized datedLikeFirstCopy(Authorized authorized) {
        Metadata read = authorized.ofRule();
        String id = read.messageId();
        if (id == null || authorized.isReplayed()) {
            return authorized;
        }
        ApplicationMessage message = authorized.message();
        long now = now();
        long reported = read.time().orElse(now);
        long own = MessageTime.isPlausible(reported, now) ? reported : now;
        long time = firstCopies.timeOf(authorized.key(), message.topic(), id, message.payload(), own, now);
        return new Authorized(
                authorized.client(), message, authorized.key(), read.dated(time), false, authorized.scope());
    }

    private Authorized authorize(
            Client client, ApplicationMessage message, Metadata ofRule, PublishRule.@Nullable Match rule)
            throws RefusedException {
        String topic = message.topic();
        List<String> sent = message.properties().values(names.entity());
        countMissing(message, ofRule);
        EntityId entity = sent.isEmpty() ? ofRule.entity() : null;
        RetainedScope scope = RetainedScope.of(
                !sent.isEmpty(), entity != null, !message.payload().hasRemaining(), rule);
        String key = publishing
                .rules()
                .keyOf(client.id(), topic, entity == null ? sent : List.of(entity.value()), grantsOf(client, topic));
        boolean isReplayed = Placement.isReplayed(message.properties(), names);
        return new Authorized(client, withGeofenceAndExpiry(message, ofRule), key, ofRule, isReplayed, scope);
    }

    /**
     * Adds the geofence and the expiry of a rule to a message that lacks them, so that the later steps check them like
     * the client's own. A message that clears a retained message gets neither.
     *
     * @throws RefusedException if the rule cannot read one of them, because the message would reach everybody, or stay
     *     forever
     */
    private ApplicationMessage withGeofenceAndExpiry(ApplicationMessage message, Metadata ofRule)
            throws RefusedException {
        if (message.retain() && !message.payload().hasRemaining()) {
            return message;
        }
        String noGeofence = ofRule.missing().get("geofence");
        if (noGeofence != null && message.properties().first(names.geofence()).isEmpty()) {
            throw new RefusedException(Reason.GEOFENCE, "the publish rule finds no geofence: " + noGeofence);
        }
        String noEnd = ofRule.missing().get("expires");
        if (noEnd != null && message.expirySeconds() == null) {
            throw new RefusedException(Reason.EVENT_TIME, "the publish rule cannot read 'expires': " + noEnd);
        }
        String geofence = ofRule.geofence();
        if (geofence == null && ofRule.expires().isEmpty()) {
            return message;
        }
        List<UserProperty> properties = new ArrayList<>(message.properties().all());
        if (geofence != null && message.properties().first(names.geofence()).isEmpty()) {
            properties.add(new UserProperty(names.geofence(), geofence));
        }
        return new ApplicationMessage(
                message.topic(),
                message.qos(),
                message.retain(),
                message.payload(),
                message.expirySeconds() == null
                        ? Metadata.expiryInterval(ofRule.expires(), now())
                        : message.expirySeconds(),
                message.payloadFormat(),
                message.contentType(),
                message.responseTopic(),
                message.correlationData(),
                new UserProperties(properties));
    }

    private Predicate<Optional<EntityId>> grantsOf(Client client, String topic) {
        return entity -> security.mayPublish(client.acl(), topic, entity);
    }

    /** Returns whether the client's grants forbid a derived publication, whatever user properties it inherits. */
    boolean isForbidden(Client client, Derived publication) {
        String topic = publication.topic().value();
        EntityId entity = publication.metadata().entity();
        return entity == null
                ? !hasGrantOn(client, topic)
                : !grantsOf(client, topic).test(Optional.of(entity));
    }

    /** Returns a test of whether the client's current grants allow an authorized message about an entity. */
    BooleanSupplier stillAuthorized(Authorized authorized) {
        Predicate<Optional<EntityId>> grants =
                grantsOf(authorized.client(), authorized.message().topic());
        String entity = authorized.key();
        return () -> grants.test(Optional.of(EntityId.of(entity)));
    }

    /** Returns the retained messages with another key that a record replaces or clears, as far as the ACL allows. */
    List<RetainedKey> replacedBy(Authorized authorized, Publication publication) {
        return publishing
                .clearing()
                .replacedBy(
                        publication,
                        authorized.key(),
                        authorized.scope(),
                        RetainedClearing.MAX_EXAMINED,
                        grantsOf(authorized.client(), publication.getTopic()));
    }

    /**
     * Recognizes an empty retained message without an entity from a client whose grant requires an entity, which no
     * rule can read from an empty payload. That message must not be published itself, but clears what the grant covers.
     */
    Optional<Authorized> clearingOfEntities(Client client, ApplicationMessage message, PublishRule.@Nullable Match rule)
            throws RefusedException {
        if (!message.retain()
                || message.payload().hasRemaining()
                || message.properties().first(names.entity()).isPresent()
                || (rule != null && rule.metadata().entity() != null)
                || !hasGrantOn(client, message.topic())
                || grantsOf(client, message.topic()).test(Optional.empty())) {
            return Optional.empty();
        }
        PublishRules.checkTopicNames(message.topic(), message.responseTopic());
        return Optional.of(new Authorized(
                client,
                message,
                Keys.ofPublisher(client.id()),
                Metadata.NONE,
                /* isReplayed= */ false,
                RetainedScope.TOPIC_NAME));
    }

    /** Counts the values that a rule has not found, unless the message has its own in their place. */
    private void countMissing(ApplicationMessage message, Metadata ofRule) {
        for (String value : ofRule.problems().keySet()) {
            if (!isSent(message, value)) {
                metrics.deviceValueMissing(value);
            }
        }
    }

    private boolean isSent(ApplicationMessage message, String value) {
        Optional<?> sent = switch (value) {
            case "entity" -> message.properties().first(names.entity());
            case "time" -> message.properties().first(names.eventTime());
            case "geofence" -> message.properties().first(names.geofence());
            case "expires" -> Optional.ofNullable(message.expirySeconds());
            default -> message.properties().first(names.location());
        };
        return sent.isPresent();
    }

    /**
     * Offers a message without an entity to the administrators. That happens before the ACL is checked, because a
     * device whose grant requires an entity is refused until it has a rule. A message with a geofence is only for the
     * clients inside it, and an empty retained message only clears an earlier one.
     */
    private void noteUnrecognized(Client client, ApplicationMessage message) {
        if (message.properties().first(names.geofence()).isEmpty()
                && (message.payload().hasRemaining() || !message.retain())
                && hasGrantOn(client, message.topic())) {
            unrecognized.add(message.topic(), client.id(), client.user(), message.payload());
        }
    }

    /** Returns whether the client may publish any message with this topic name, whatever it is about. */
    static boolean hasGrantOn(Client client, String topic) {
        return client.acl().map(acl -> acl.hasPublishGrantOn(topic)).orElse(true);
    }

    /**
     * Returns the publish rule that matches the message, or null. A rule may parse the payload, so no rule is tried
     * unless the client has a grant to publish to the topic name.
     */
    PublishRule.@Nullable Match matchRule(Client client, ApplicationMessage message) {
        DeviceRules rules = devices.current();
        if (rules.publish().isEmpty() || !hasGrantOn(client, message.topic())) {
            return null;
        }
        return rules.match(new DeviceMessage(
                message.topic(),
                message.payload().asReadOnlyBuffer(),
                client.id(),
                client.user(),
                clock.millis(),
                devices.hasReliableClock()));
    }

    /**
     * Parses the message's location and geofence from its user properties. Without the user property {@code location},
     * the message's publish rule may supply the location.
     *
     * @param area see {@link Placement#read}
     */
    Placement placement(Authorized authorized, @Nullable String area) throws RefusedException {
        Placement placement = Placement.read(
                authorized.message().properties(), names, authorized.ofRule().location(), area);
        if (placement.location() != null) {
            authorized.client().checkMayReportLocation();
        }
        return placement;
    }

    /**
     * Refuses an {@code ENTITY} geofence unless the client may read the world model. Otherwise the client could trace
     * the entity's outline by moving a subscriber of its own.
     */
    void checkMayAddress(Client client, Geofence.OfEntity geofence) throws RefusedException {
        if (security.access().isPresent()
                && !security.access().get().mayInspect(client.admission().orElseThrow(), geofence.id())) {
            throw new RefusedException(Reason.NOT_AUTHORIZED, names.geofence() + ": ENTITY needs read-world");
        }
    }

    /** Creates the Kafka record of a PUBLISH. Its publication id cannot be predicted from earlier ids. */
    Publication record(Authorized authorized, Placement placement) {
        Publication publication = recordAsReceived(authorized, placement);
        // The location of a publish rule carries the rule's time. Without that location, or if the fix has another
        // time, a user property must carry it.
        ReportedLocation at = placement.location();
        boolean isInLocation = placement.byRule()
                && at != null
                && at.time().equals(authorized.ofRule().time());
        if (!isInLocation
                && authorized.message().properties().first(names.eventTime()).isEmpty()) {
            authorized
                    .ofRule()
                    .time()
                    .ifPresent(time -> publication
                            .getUserProperties()
                            .add(new UserProperty(names.eventTime(), Timestamps.format(time))));
        }
        return publication;
    }

    private Publication recordAsReceived(Authorized authorized, Placement placement) {
        ApplicationMessage message = authorized.message();
        ReportedLocation location = placement.location();
        return new Publication(
                message.topic(),
                location == null ? null : location.toRecord(placement.byRule()),
                placement.geofence(),
                Sha256.shortHex(ID_SECRET + LAST_ID.incrementAndGet()),
                authorized.client().id(),
                edge.value(),
                message.qos(),
                message.retain(),
                clock.millis(),
                message.expirySeconds(),
                message.payloadFormat(),
                message.contentType(),
                message.responseTopic(),
                message.correlationData(),
                forwardedProperties(message),
                message.payload());
    }

    /**
     * Returns the user properties that are passed on to subscribers. Omits {@code entity}, which becomes the record's
     * key, and the user properties that only an edge may set.
     */
    private List<UserProperty> forwardedProperties(ApplicationMessage message) {
        List<UserProperty> forwarded = new ArrayList<>(0);
        for (UserProperty property : message.properties().all()) {
            if (reserved.contains(property.getName()) || UserPropertyNames.isInternal(property.getName())) {
                metrics.stripped(1);
            } else if (!property.getName().equals(names.entity())) {
                forwarded.add(property);
            }
        }
        return forwarded;
    }

    /**
     * Authorizes and parses a will in the same way as a PUBLISH. The location of its entity or its client is added
     * later, when the will is published.
     *
     * @return null if the will is ignored, because nothing is ever delivered on its topic name. By default, OwnTracks
     *     sets such a will on the topic name of its location reports, and a Mosquitto bridge sets one below
     *     {@code $SYS}.
     */
    @Nullable
    ClientWill will(Client client, ConnectPacket.Will will) throws RefusedException {
        String topic = will.message().topic();
        if (topic.equals(ConnectionLocation.TOPIC) || topic.startsWith("$SYS/")) {
            return null;
        }
        PublishRules.checkTopicNames(topic, will.message().responseTopic());
        PublishRule.Match rule = matchRule(client, will.message());
        Authorized authorized = authorize(client, will.message(), rule == null ? Metadata.NONE : rule.metadata());
        String key = authorized.key();
        Publication publication = recordAsReceived(authorized, placement(authorized, null));
        if (publication.getLocation() == null && publishing.points().of(key) != null) {
            // The will is located when it is published, which cannot wait for the latest state.
            var _ = publishing.ownPositions().load();
        }
        publishing.checkRetained(client.chargedUser(), key, publication);
        long bytes = ClientWill.bytes(publication, Framing.encode(publication).length);
        return new ClientWill(key, publication, will.delaySeconds(), bytes, client.storedAdmission());
    }
}
