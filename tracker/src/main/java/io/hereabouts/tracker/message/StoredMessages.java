package io.hereabouts.tracker.message;

import io.hereabouts.schemas.avro.LateMessage;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.Reading;
import io.hereabouts.schemas.mqtt.ReplayId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts between a {@link Report} and the form in which a message waits in its entity's state. Stateless. */
public final class StoredMessages {

    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private StoredMessages() {}

    /**
     * Returns a message without the parts that no rule will read.
     *
     * @param fix the location of the message, if the collections must test it
     * @param keepsPayload whether the events at geofences can have fields of the payload
     */
    public static LateMessage of(Report report, @Nullable StateFix fix, boolean isForAlarms, boolean keepsPayload) {
        Map<String, String> properties = new HashMap<>();
        if (isForAlarms) {
            report.publication()
                    .getUserProperties()
                    .forEach(each -> properties.putIfAbsent(each.getName(), each.getValue()));
        }
        return new LateMessage(
                report.topic(),
                report.reading().time(),
                report.reading().hasDeviceTime(),
                report.appendedAt(),
                fix,
                isForAlarms,
                properties,
                isForAlarms || keepsPayload ? report.publication().getPayload() : EMPTY);
    }

    /** Returns a message that has waited as if it had no location, because its fix is a stray fix. */
    public static Report withoutFix(Report report) {
        return toReport(
                report.entity(),
                of(report, null, report.isForAlarms(), /* keepsPayload= */ true),
                report.isLive(),
                report.appendedAt());
    }

    /**
     * Converts a stored message back.
     *
     * @param appendedAt the epoch milliseconds at which the message counts as arrived
     */
    public static Report toReport(String entity, LateMessage message, boolean isLive, long appendedAt) {
        Publication publication = Publication.newBuilder()
                .setTopic(message.getTopic())
                .setPublicationId("")
                .setPublisher("")
                .setEdge("")
                .setQos(0)
                .setRetain(false)
                .setEventTime(message.getTime())
                .setUserProperties(message.getUserProperties().entrySet().stream()
                        .map(each -> new UserProperty(each.getKey(), each.getValue()))
                        .toList())
                .setPayload(message.getPayload())
                .build();
        StateFix at = message.getFix();
        return new Report(
                entity,
                Report.NO_USER,
                new Reading(publication, message.getTime(), message.getHasDeviceTime(), isLive),
                ReplayId.NONE,
                at == null ? null : Report.fixOf(entity, at, isLive, appendedAt),
                /* isOwnFix= */ false,
                appendedAt,
                /* isWill= */ false,
                message.getForAlarms());
    }
}
