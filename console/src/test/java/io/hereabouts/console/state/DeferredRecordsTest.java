package io.hereabouts.console.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeferredRecordsTest {

    private static final EntityId VAN = EntityId.of("van/7");
    private static final EntityId BUS = EntityId.of("bus/1");
    private static final long TABLE_BYTES = 1 << 20;

    private final Counter badRecords = new SimpleMeterRegistry().counter("bad");
    private final StateTable table = new StateTable(TABLE_BYTES);
    private final DeferredRecords records = new DeferredRecords(table, TABLE_BYTES, badRecords);

    @Test
    void shouldApplyOnlyTheNewestRecordOfEachEntityWhenTheTableIsRead() {
        records.apply(BUS, heardAt(1), null);
        assertThat(records.currentTable().byId()).containsOnlyKeys("bus/1");

        records.apply(BUS, null, null);
        for (long time = 1; time <= 10_000; time++) {
            records.apply(VAN, heardAt(time), "user:fleet");
        }

        assertThat(table.byId()).containsOnlyKeys("bus/1");
        assertThat(records.currentTable().byId().values())
                .singleElement()
                .returns(10_000L, StateRow::lastHeard)
                .returns("user:fleet", StateRow::owner);
    }

    @Test
    void shouldLimitTheWaitingRecordsWhileNobodyReads() {
        for (int count = 1; count <= 2_000; count++) {
            records.apply(EntityId.of("van/" + count), heardAt(1), null);
            assertThat(count - table.byId().size()).isLessThan(512);
        }
    }

    @Test
    void shouldSkipAndCountABadRecordOnce() {
        records.apply(BUS, new byte[] {1}, null);
        records.apply(VAN, heardAt(1), null);

        assertThat(records.currentTable().byId()).containsOnlyKeys("van/7");
        assertThat(records.currentTable().byId()).containsOnlyKeys("van/7");
        assertThat(badRecords.count()).isOne();
    }

    @Test
    void shouldDiscardTheWaitingRecordsWhenKafkaHasLostThem() {
        records.apply(VAN, heardAt(1), null);

        records.clear();

        assertThat(records.currentTable().byId()).isEmpty();
    }

    private static byte[] heardAt(long time) {
        return Framing.encode(new EntityState(time, null, false, List.of(), List.of(), List.of(), List.of()));
    }
}
