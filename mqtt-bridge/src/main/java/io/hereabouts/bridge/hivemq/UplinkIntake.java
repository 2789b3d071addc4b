package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.hivemq.internal.PublishIntake;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.relay.UploadSummary;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.avro.specific.SpecificRecord;

/**
 * Decides on what a field edge sends on {@link UplinkProtocol#TOPIC}. A publication is checked as if the field edge had
 * published it itself. An error in the PUBACK is final; if Kafka fails, the connection ends instead, so that nothing
 * overtakes. Runs on the connection's event loop.
 */
final class UplinkIntake implements PublishIntake {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private static final long MAX_UNWRITTEN_BYTES = 4L << 20;
    private static final long MEMBERS_OVERHEAD_BYTES = 1_000;

    private final SessionConnection.Shared edge;
    private final FieldEdges fieldEdges;
    private final Connection connection;
    private final ClientPipeline pipeline;
    private final PublishIntake others;
    private final FieldEdges.Upload upload;
    private final AtomicLong unwrittenBytes = new AtomicLong();
    private final CpuQuotas.Quota quota;

    /** @param others takes all other topic names */
    UplinkIntake(
            SessionConnection.Shared edge,
            FieldEdges fieldEdges,
            Connection connection,
            ClientPipeline pipeline,
            PublishIntake others) {
        this.edge = edge;
        this.fieldEdges = fieldEdges;
        this.connection = connection;
        this.pipeline = pipeline;
        this.others = others;
        this.quota = connection.openQuota();
        this.upload =
                fieldEdges.open(connection.admission().flatMap(Admission::user).orElse(""));
    }

    /** What a field edge is sent in place of a packet. */
    static Outbound wrap(Outbound packet, long now) {
        if (!(packet instanceof Outbound.Publish copy)) {
            return packet;
        }
        Recipient to = copy.recipient();
        RelayedPublication relayed = new RelayedPublication(
                0L,
                0L,
                copy.message().key(),
                copy.expiresAt() == Long.MAX_VALUE ? null : copy.expiresAt() - now,
                to.names().stream()
                        .filter(name -> name.kind() == NameKind.NEIGHBORHOOD_ID)
                        .map(Constraint.Name::value)
                        .toList(),
                to.retain() == RetainFlag.RETAINED,
                "",
                ByteBuffer.wrap(Framing.encode(copy.message().publication())));
        return packet(relayed, to.client(), to.qos(), copy.packetId(), copy.duplicate());
    }

    private static Outbound packet(SpecificRecord record, String client, int qos, int packetId, boolean duplicate) {
        Publication carrier = new Publication(
                UplinkProtocol.TOPIC,
                null,
                null,
                "",
                "",
                "",
                qos,
                false,
                0L,
                null,
                null,
                null,
                null,
                null,
                List.of(),
                ByteBuffer.wrap(Framing.encode(record)));
        return new Outbound.Publish(
                new Recipient(client, qos, List.of(), List.of(), RetainFlag.CLEARED, null),
                new Message(Keys.withoutEntity(""), carrier, 0, null, null),
                packetId,
                duplicate,
                Long.MAX_VALUE,
                UserPropertyNames.DEFAULT);
    }

    @Override
    public Outcome received(PublishPacket publish) {
        if (!publish.getTopic().equals(UplinkProtocol.TOPIC)) {
            return others.received(publish);
        }
        if (edge.publishing().isKafkaDown()) {
            return new Taken(CompletableFuture.failedFuture(new TimeoutException("Kafka does not answer")));
        }
        ByteBuffer payload = publish.getPayload().orElse(ByteBuffer.allocate(0));
        try {
            SpecificRecord record = Framing.decode(payload, SpecificRecord.class);
            if (record instanceof RelayedPublication relayed) {
                return upload(relayed);
            }
            fieldEdges.report(connection.client, Framing.decode(payload, FieldReport.class), this::send);
            return new Taken(DONE);
        } catch (UndecodableException e) {
            return refuse(new PublishRules.Refuse(
                    PublishRules.Reason.MALFORMED,
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    String.valueOf(e.getMessage())));
        }
    }

    /** These are in no outbox, so they need a limit of their own; the field edge asks again. For any thread. */
    private void send(Members members) {
        long bytes = MEMBERS_OVERHEAD_BYTES
                + (members.getIds() == null ? 0 : members.getIds().remaining());
        if (unwrittenBytes.get() < MAX_UNWRITTEN_BYTES) {
            unwrittenBytes.addAndGet(bytes);
            pipeline.send(
                    List.of(packet(members, connection.client, 0, 0, false)), () -> unwrittenBytes.addAndGet(-bytes));
        }
    }

    private Outcome upload(RelayedPublication relayed) throws UndecodableException {
        UploadSummary summary = UploadSummary.of(relayed);
        Optional<PublishRules.Refuse> refusal = check(summary);
        if (refusal.isPresent()) {
            return refuse(refusal.get());
        }
        if (summary.geofence() != null && !parseWithinQuota(summary.geofence())) {
            // A refusal would be final. After a disconnect, the field edge sends the publication again.
            edge.runtime().metrics().refused("publish", PublishRules.Reason.TOO_COSTLY.name());
            return new Taken(
                    CompletableFuture.failedFuture(new TimeoutException("The geofences take too long to read")));
        }
        Publication publication = UplinkProtocol.unwrap(
                relayed, edge.runtime().now(), edge.runtime().config().names());
        Message message = Message.of(relayed.getKey(), publication, 0);
        String ofTopic = Keys.withoutEntity(publication.getTopic());
        String key = message.hasEntity()
                ? message.key()
                : publication.getRetain() || message.key().equals(ofTopic)
                        ? ofTopic
                        : Keys.ofPublisher(publication.getPublisher());
        String user = connection.chargedUser();
        Publication located = edge.publishing().points().locate(key, publication);
        return new Taken(upload.write(relayed, () -> edge.publishing()
                .write(user, 1, key, edge.publishing().retainedIfItFits(user, key, located))
                .thenRun(() -> edge.publishing().count(publication.getQos(), true))));
    }

    /** Parses a geofence into the cache of {@link MessageFences}; false if the relay has exceeded its CPU quota. */
    private boolean parseWithinQuota(String geofence) throws UndecodableException {
        quota.earn(InboundPublishes.NANOS_PER_GEOFENCE + InboundPublishes.NANOS_PER_CHARACTER * geofence.length());
        if (!quota.tryStart(0)) {
            return false;
        }
        try {
            MessageFences.read(geofence);
            return true;
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("geofence: " + e.getMessage());
        } finally {
            quota.stop();
        }
    }

    private Optional<PublishRules.Refuse> check(UploadSummary summary) {
        PublishRules.Facts facts = summary.facts();
        String topic = facts.topic();
        Predicate<Optional<EntityId>> permitted = entity -> !topic.startsWith("$")
                && !topic.equals(ConnectionLocation.TOPIC)
                && connection.mayPublish(topic, facts.qos(), summary.retain())
                && edge.security().mayPublish(connection.acl(), topic, entity);
        if (summary.hasLocation() && connection.acl().flatMap(Acl::pinned).isPresent()) {
            return Optional.of(RefusedException.pinned().refusal);
        }
        // as for a will, Kafka's present state does not matter
        PublishRules rules = edge.publishing().rules();
        if (!facts.entities().isEmpty()) {
            return rules.decideWill(facts, entity -> permitted.test(Optional.of(entity)))
                            instanceof PublishRules.Refuse refusal
                    ? Optional.of(refusal)
                    : Optional.empty();
        }
        return permitted.test(Optional.empty())
                ? rules.checkBridgedWill(facts)
                : Optional.of(PublishRules.notAuthorized(topic, Optional.empty()));
    }

    private Outcome refuse(PublishRules.Refuse why) {
        edge.runtime().metrics().refused("publish", why.reason().name());
        boolean isDenied = why.code() == ReasonCode.NOT_AUTHORIZED;
        if (isDenied) {
            connection.denied(edge.security().audit(), "publish", "not_authorized", why.text());
        }
        // some of the other reason codes would need a DISCONNECT
        return new Refused(isDenied ? why.code() : ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, why.text(), DONE);
    }

    @Override
    public CompletableFuture<Void> released(int packetId) {
        return others.released(packetId);
    }
}
