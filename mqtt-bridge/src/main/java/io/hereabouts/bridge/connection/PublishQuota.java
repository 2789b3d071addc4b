package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.schemas.mqtt.UserPropertyNames;

/**
 * Limits the CPU time that one publisher may cause by the geofences of its messages, and by the publish rules that read
 * them. Every edge that receives a message parses its geofence again, so the quota protects those edges too. Only one
 * thread at a time may use it.
 */
final class PublishQuota {

    // Each step adds this much CPU time to the quota. An ordinary polygon or rule uses only a small part of it.
    private static final long NANOS_PER_STEP = 200_000;
    private static final long NANOS_PER_CHARACTER = 1_000;

    /** A rule earns more than a geofence, because it reads several values. */
    private static final int RULE_FACTOR = 3;

    /** A step in the reading of a PUBLISH. */
    interface Step<T> {
        T run() throws RefusedException;
    }

    private final CpuQuotas.Quota quota;
    private final String property;

    PublishQuota(CpuQuotas.Quota quota, UserPropertyNames names) {
        this.quota = quota;
        this.property = names.geofence();
    }

    /**
     * Parses a geofence, and charges the CPU time to the client. The result goes into the cache of
     * {@link MessageFences}, where the later steps of the PUBLISH find it.
     *
     * @throws RefusedException if the geofence is invalid, or if the client has exceeded its quota
     */
    void parseGeofence(String geofence) throws RefusedException {
        chargeGeofence(geofence.length(), () -> MessageFences.read(geofence));
    }

    /**
     * Encodes the area of an {@code ENTITY} geofence for a record, and charges the CPU time to the client. The size of
     * the area earns no time, because the client has not sent it.
     *
     * @throws RefusedException if the area is too complex, or if the client has exceeded its quota
     */
    String encodeArea(Polygons area) throws RefusedException {
        return chargeGeofence(0, () -> MessageFences.write(area));
    }

    private <T> T chargeGeofence(int characters, Step<T> step) throws RefusedException {
        try {
            return charge(1, characters, step);
        } catch (IllegalArgumentException e) {
            throw new RefusedException(Reason.GEOFENCE, property + ": " + e.getMessage());
        }
    }

    /**
     * Runs a step that evaluates a publish rule on the message, and charges the CPU time to the client.
     *
     * @throws RefusedException if the step refuses the message, or if the client has exceeded its quota
     */
    <T> T applyRule(ApplicationMessage message, Step<T> step) throws RefusedException {
        return charge(RULE_FACTOR, message.topic().length() + message.payload().remaining(), step);
    }

    private <T> T charge(int factor, int characters, Step<T> step) throws RefusedException {
        quota.earn(factor * (NANOS_PER_STEP + NANOS_PER_CHARACTER * characters));
        if (!quota.tryStart(0)) {
            throw new RefusedException(
                    Reason.TOO_COSTLY,
                    "the client's messages take too much CPU time; send simpler geofences or smaller payloads");
        }
        try {
            return step.run();
        } finally {
            quota.stop();
        }
    }
}
