package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.relay.UploadSummary;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.SchemaText;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.schemas.subscription.Constraint;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.avro.specific.SpecificRecord;

/**
 * Processes the messages that a field edge publishes to {@link UplinkProtocol#TOPIC}: uploads of its clients'
 * publications, reports of its state, and requests for schemas.
 *
 * <p>An upload is authorized as if the field edge had published the message itself. If a write to Kafka fails, the
 * connection is closed, and the field edge sends its unacknowledged uploads again in order. Confined to the
 * connection's event loop.
 */
final class UplinkIntake implements PublishIntake {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private static final long MAX_UNWRITTEN_BYTES = 4L << 20;
    private static final long ANSWER_OVERHEAD_BYTES = 1_000;

    private final Client client;
    private final ClientTransport transport;
    private final PublishIntake others;
    private final FieldEdges fieldEdges;
    private final FieldEdges.Upload upload;
    private final Publishing publishing;
    private final Security security;
    private final PublishQuota quota;
    private final Refusals refusals;
    private final AtomicLong unwrittenBytes = new AtomicLong();

    /**
     * Creates the intake for one connection of a field edge.
     *
     * @param others processes the PUBLISH packets on all other topic names
     */
    UplinkIntake(
            Client client,
            ClientTransport transport,
            PublishIntake others,
            FieldEdges fieldEdges,
            Publishing publishing,
            Security security,
            PublishQuota quota,
            Refusals refusals) {
        this.client = client;
        this.transport = transport;
        this.others = others;
        this.fieldEdges = fieldEdges;
        this.upload = fieldEdges.open(Objects.requireNonNullElse(client.chargedUser(), ""));
        this.publishing = publishing;
        this.security = security;
        this.quota = quota;
        this.refusals = refusals;
    }

    /**
     * Converts a PUBLISH for a field edge into a PUBLISH on {@link UplinkProtocol#TOPIC}, whose payload is the whole
     * Kafka record of the publication. Returns other packets unchanged.
     */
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
                ByteBuffer.wrap(Framing.encode(copy.message().publication())),
                /* will= */ false);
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
                new Message(Keys.ofPublisher(""), carrier, 0, null, null),
                packetId,
                duplicate,
                Long.MAX_VALUE,
                UserPropertyNames.DEFAULT);
    }

    @Override
    public CompletableFuture<List<PreparedRecord>> prepare(int packetId, ApplicationMessage message, int packetBytes) {
        if (!message.topic().equals(UplinkProtocol.TOPIC)) {
            return others.prepare(packetId, message, packetBytes);
        }
        // The place of a point of the world model depends on the latest state.
        CompletableFuture<Void> loaded =
                publishing.points().hasPrefix("") ? publishing.ownPositions().load() : DONE;
        // An upload needs no replay permit, because the field edge has accepted it long ago.
        return loaded.thenApply(
                done -> List.of(new PreparedRecord(packetBytes, /* isReplayed= */ false, () -> write(message))));
    }

    private CompletableFuture<Void> write(ApplicationMessage message) {
        if (publishing.isKafkaDown()) {
            return CompletableFuture.failedFuture(new TimeoutException("Kafka does not answer"));
        }
        try {
            switch (Framing.decode(message.payload(), SpecificRecord.class)) {
                case RelayedPublication relayed -> {
                    return upload(relayed);
                }
                case SchemaText request -> {
                    Optional.ofNullable(SchemaIds.all().get(request.getId()))
                            .map(SchemaIds::textOf)
                            .ifPresent(json -> send(new SchemaText(request.getId(), json), json.length()));
                }
                default ->
                    fieldEdges.report(client.id(), Framing.decode(message.payload(), FieldReport.class), this::send);
            }
            return DONE;
        } catch (UnknownSchemaException e) {
            // The refusal is temporary, so that the field edge keeps its backlog until this cluster is upgraded too.
            return CompletableFuture.failedFuture(new TimeoutException("cannot read an upload: " + e.getMessage()));
        } catch (UndecodableException e) {
            return refuse(message, new RefusedException(Reason.MALFORMED, String.valueOf(e.getMessage())));
        } catch (RefusedException e) {
            return refuse(message, e);
        }
    }

    /**
     * Sends the list of a neighborhood's entities to the field edge. May be called on any thread.
     *
     * <p>The list bypasses the outbox and its limits, so it is dropped while too many bytes wait for the socket. The
     * field edge then asks again.
     */
    private void send(Members members) {
        send(members, members.getIds() == null ? 0 : members.getIds().remaining());
    }

    private void send(SpecificRecord answer, int contentBytes) {
        long bytes = ANSWER_OVERHEAD_BYTES + contentBytes;
        if (unwrittenBytes.get() < MAX_UNWRITTEN_BYTES) {
            unwrittenBytes.addAndGet(bytes);
            transport.send(List.of(packet(answer, client.id(), 0, 0, false)), () -> unwrittenBytes.addAndGet(-bytes));
        }
    }

    private CompletableFuture<Void> upload(RelayedPublication relayed) throws UndecodableException, RefusedException {
        publishing.checkAvailable(1);
        UploadSummary summary = UploadSummary.of(relayed);
        String topic = summary.topic();
        PublishRules.checkTopicNames(topic, null);
        String key = publishing
                .rules()
                .keyOf(summary.publisher(), topic, summary.entities(), entity -> mayRelay(topic, entity));
        if (summary.hasLocation()) {
            client.checkMayReportLocation();
        }
        if (summary.geofence() != null) {
            quota.parseGeofence(summary.geofence());
        }
        Publication publication = publishing.places().locate(key, fieldEdges.unwrap(relayed));
        String user = client.chargedUser();
        return upload.write(relayed, publication.getRetain(), () -> {
            if (Keys.isEntity(key) && !relayed.getWill()) {
                publishing.places().noteFix(key, publication);
            }
            boolean isOutdated = publishing.isOutdatedUpload(key, publication, summary.age(), fieldEdges.now())
                    || publishing.isOutdatedReplay(key, publication, List.of());
            if (isOutdated && !publication.getPayload().hasRemaining()) {
                // Subscribers would take the empty message for the clearing of the newer message.
                return DONE;
            }
            Publication fitting = isOutdated
                    ? Publication.newBuilder(publication).setRetain(false).build()
                    : publishing.retainedIfItFits(user, key, publication);
            CompletableFuture<Void> written = relayed.getWill()
                    ? publishing.writeWill(user, 1, key, fitting)
                    : publishing.write(user, 1, key, fitting);
            return written.thenRun(() -> publishing.count(publication.getQos(), true));
        });
    }

    private boolean mayRelay(String topic, Optional<EntityId> entity) {
        return !topic.equals(ConnectionLocation.TOPIC) && security.mayPublish(client.acl(), topic, entity);
    }

    private CompletableFuture<Void> refuse(ApplicationMessage message, RefusedException refusal) {
        refusals.countPublish(client, message.qos(), refusal);
        // A field edge treats an error in a PUBACK as final. A temporary refusal therefore closes the connection
        // instead, after which the field edge sends the publication again.
        return CompletableFuture.failedFuture(
                refusal.reason().isRetriable() ? new TimeoutException(refusal.getMessage()) : refusal);
    }

    @Override
    public CompletableFuture<Void> replayPermit() {
        return others.replayPermit();
    }

    @Override
    public void dropped(int records) {
        others.dropped(records);
    }

    @Override
    public CompletableFuture<Void> released(int packetId) {
        return others.released(packetId);
    }
}
