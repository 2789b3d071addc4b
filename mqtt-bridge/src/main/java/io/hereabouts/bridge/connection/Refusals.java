package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.edgeapi.security.Audit;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;

/** Counts the packets and connections that the edge refuses, and writes refusals to the audit log. Thread-safe. */
final class Refusals {

    private final EdgeMetrics metrics;
    private final Audit audit;

    Refusals(EdgeMetrics metrics, Audit audit) {
        this.metrics = metrics;
        this.audit = audit;
    }

    /** Counts a refusal in the metrics. Also writes it to the audit log if the reason code is "Not authorized". */
    void count(Client client, String packet, String tag, ReasonCode code, String detail) {
        if (code == ReasonCode.NOT_AUTHORIZED) {
            countAndLog(client, packet, tag, detail);
        } else {
            metrics.refused(packet, tag);
        }
    }

    void countAndLog(Client client, String packet, String tag, String detail) {
        metrics.refused(packet, tag);
        audit.denied(packet, client.id(), client.user(), client.address(), tag, detail);
    }

    /**
     * Counts a refused PUBLISH. The message also counts as dropped if the client cannot be told of the refusal. That is
     * the case at QoS 0, and in MQTT 3, whose acknowledgements have no reason code.
     */
    void countPublish(Client client, int qos, RefusedException refusal) {
        RefusedException.Reason reason = refusal.reason();
        boolean isAcknowledged = client.protocol().isMqtt3() && !reason.isRetriable();
        if (isAcknowledged) {
            countAndLog(client, "publish", reason.tag(), refusal.getMessage());
        } else {
            count(client, "publish", reason.tag(), reason.code(), refusal.getMessage());
        }
        if (qos == 0 || isAcknowledged) {
            metrics.dropped(DropReason.REFUSED, qos);
        }
    }

    /** Counts a PUBLISH of QoS 0 that was not processed, because its connection is closing. */
    void countDroppedAtClose() {
        metrics.dropped(DropReason.CONNECTION_CLOSED, 0);
    }
}
