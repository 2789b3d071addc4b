package io.hereabouts.tracker.entity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.tracker.message.ForgetRequest;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Test;

/** Tests the changes between two commits, which {@code TrackerDriver} cannot do because it commits every record. */
class EntityStoreTest {

    private static final int CACHE_BYTES = 10_000;

    private final KeyValueStore<String, byte[]> stateStore = openStateStore();
    private final EntityQuota quota = new EntityQuota(1_000, 1 << 20, 1);
    private final EntityStore store =
            new EntityStore(stateStore, quota, CACHE_BYTES, (entity, last, isErased) -> {}, (entity, rest) -> rest);

    private static KeyValueStore<String, byte[]> openStateStore() {
        var store = Stores.keyValueStoreBuilder(
                        Stores.inMemoryKeyValueStore("entities"), Serdes.String(), Serdes.ByteArray())
                .withLoggingDisabled()
                .build();
        store.init(new MockProcessorContext<Void, Void>().getStateStoreContext(), store);
        return store;
    }

    private static TrackedEntity heardAt(long time) {
        return new TrackedEntity(
                time, "", null, List.of(), List.of(), List.of(), 0L, true, null, List.of(), List.of(), List.of(),
                List.of(), List.of(), List.of(), List.of(), false, null, null, -1L, List.of(), null);
    }

    private void put(String entity, long time) {
        store.put(entity, heardAt(time), store.getIfReadable(entity) == null);
    }

    @Test
    void shouldWriteOnlyTheLastChangeBeforeAFlush() {
        for (int time = 1; time <= 100; time++) {
            put("van/7", time);
        }
        assertThat(stateStore.get("van/7")).isNull();

        store.flush();

        assertThat(stateStore.get("van/7")).isEqualTo(Framing.encode(heardAt(100)));
    }

    @Test
    void shouldWriteChangesThatDoNotFitIntoTheCache() {
        for (int van = 0; van < 100; van++) {
            put("van/" + van, van);
        }

        assertThat(stateStore.approximateNumEntries()).isGreaterThan(80);
        for (int van = 0; van < 100; van++) {
            assertThat(store.getIfReadable("van/" + van)).isEqualTo(heardAt(van));
        }
    }

    @Test
    void shouldScanAndDeleteEntitiesThatAreNotFlushedYet() {
        put("van/7", 1);
        store.delete("van/7", null, /* isErased= */ false);
        put("van/8", 2);

        Map<String, TrackedEntity> scanned = new HashMap<>();
        assertThat(store.scan("", scanned::put)).isNull();

        assertThat(scanned).isEqualTo(Map.of("van/8", heardAt(2)));
        assertThat(quota.entities()).isOne();
    }

    @Test
    void shouldDivideTheCacheAmongTheTasksOfThisProcess() {
        put("van/1", 1);
        put("van/2", 1);
        assertThat(stateStore.get("van/1")).isNull();

        quota.addTasks(9);
        put("van/2", 2);

        assertThat(stateStore.get("van/1")).isNotNull();
    }

    @Test
    void shouldKeepAStateThatOnlyAnotherReleaseCanRead() {
        byte[] foreign = ByteBuffer.wrap(Framing.encode(heardAt(1)))
                .putInt(1, SchemaIds.BASE + 999)
                .array();
        stateStore.put("van/7", foreign);
        put("van/8", 2);

        Map<String, TrackedEntity> scanned = new HashMap<>();
        assertThat(store.scan("", scanned::put)).isNull();

        assertThatThrownBy(() -> store.get("van/7")).isInstanceOf(UnknownSchemaException.class);
        assertThat(scanned).containsOnlyKeys("van/8");
        assertThat(stateStore.get("van/7")).isEqualTo(foreign);

        store.forget(new ForgetRequest("van/", 5, false));

        assertThat(stateStore.get("van/7")).isNull();
    }
}
