package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.RefusalLog;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;

/** Counts the packets and connections that the edge refuses, and reports them to the operator. Thread-safe. */
final class Refusals {

    private final EdgeMetrics metrics;
    private final RefusalLog log;

    Refusals(EdgeMetrics metrics, RefusalLog log) {
        this.metrics = metrics;
        this.log = log;
    }

    /** Counts and reports a refusal. With the reason code "Not authorized", the refusal is a denial of access. */
    void count(Client client, String packet, String tag, ReasonCode code, String detail) {
        if (code == ReasonCode.NOT_AUTHORIZED) {
            countAndLog(client, packet, tag, detail);
        } else {
            metrics.refused(packet, tag);
            report(client, packet, tag, detail);
        }
    }

    /** Reports a refusal that has been counted already. */
    void report(Client client, String packet, String tag, String detail) {
        log.refused(client.sender(), packet, tag, detail);
    }

    void countAndLog(Client client, String packet, String tag, String detail) {
        metrics.refused(packet, tag);
        log.denied(client.sender(), packet, tag, detail);
    }

    /**
     * Counts a refused PUBLISH. The message also counts as dropped if the client cannot be told of the refusal. That is
     * the case at QoS 0, and in MQTT 3, whose acknowledgements have no reason code.
     */
    void countPublish(Client client, int qos, RefusedException refusal) {
        RefusedException.Reason reason = refusal.reason();
        boolean isAcknowledged = client.protocol().isMqtt3() && !reason.isRetriable();
        count(client, "publish", reason.tag(), reason.code(), refusal.getMessage());
        if (qos == 0 || isAcknowledged) {
            metrics.dropped(DropReason.REFUSED, qos);
        }
    }

    /** Counts records of QoS 0 that were not written, because their connection has closed or is closing. */
    void countDroppedAtClose(int records) {
        metrics.dropped(DropReason.CONNECTION_CLOSED, 0, records);
    }
}
