package io.hereabouts.bridge.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PublishQuotaTest {

    private static final ApplicationMessage MESSAGE = new ApplicationMessage(
            "a", 1, false, ByteBuffer.allocate(10_000), null, null, null, null, null, new UserProperties(List.of()));

    private final AtomicLong cpuNanos = new AtomicLong();
    private final CpuQuotas quotas = new CpuQuotas(cpuNanos::get, () -> 0);

    @Test
    void shouldRefuseOnlyTheClientWhoseMessagesMakeARuleTooCostly() throws Exception {
        PublishQuota costly = open("costly");
        PublishQuota ordinary = open("ordinary");
        for (int i = 0; i < 2; i++) {
            applyRule(costly, Duration.ofSeconds(3));
        }

        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> applyRule(costly, Duration.ofSeconds(3)))
                .satisfies(refusal -> assertThat(refusal.reason().isRetriable()).isTrue());
        // The user's reserve is empty, so this client has only the time that the size of its messages earns.
        for (int i = 0; i < 1_000; i++) {
            applyRule(ordinary, Duration.ofMillis(10));
        }
    }

    @Test
    void shouldChargeTheEncodingOfAnArea() throws Exception {
        var slowClock =
                new CpuQuotas(() -> cpuNanos.addAndGet(Duration.ofSeconds(3).toNanos()), () -> 0);
        var quota = new PublishQuota(slowClock.open("office", "user"), UserPropertyNames.DEFAULT);
        var area = new Polygons(GeometryCodec.readWkt("POLYGON ((2 48, 3 48, 3 49, 2 48))"));
        quota.encodeArea(area);
        quota.encodeArea(area);

        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> quota.encodeArea(area))
                .withMessageContaining("too much CPU time");
    }

    private PublishQuota open(String client) {
        return new PublishQuota(quotas.open(client, "user"), UserPropertyNames.DEFAULT);
    }

    private void applyRule(PublishQuota quota, Duration cost) throws RefusedException {
        quota.applyRule(MESSAGE, () -> cpuNanos.addAndGet(cost.toNanos()));
    }
}
