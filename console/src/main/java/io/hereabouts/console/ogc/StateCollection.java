package io.hereabouts.console.ogc;

import io.hereabouts.console.state.EntityStates;
import io.hereabouts.world.WorldUnavailableException;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The OGC collection of the latest state of the entities. Its features are derived from those of {@code /api/state}, so
 * they disclose no additional data. The time of a feature is the entity's {@code eventTime}. Thread-safe.
 */
final class StateCollection extends FeatureCollection {

    static final String ID = "state";

    /**
     * The pause between two scans for the fields, as a multiple of the duration of the last scan. A scan decodes every
     * payload, so it may use at most a fifth of the time.
     */
    private static final int PAUSE_PER_SCAN = 4;

    private final EntityStates state;
    private final boolean hasNames;

    private volatile @Nullable Fields fields;
    private long nextScan;

    StateCollection(EntityStates state, boolean hasNames) {
        this.state = state;
        this.hasNames = hasNames;
    }

    @Override
    String id() {
        return ID;
    }

    @Override
    String description() {
        return "The latest state of each entity: its place, when it was last heard, and the fields of its payloads";
    }

    @Override
    int size() {
        return state.size();
    }

    @Override
    Stream<Item> from(String id) throws WorldUnavailableException, InterruptedException {
        return state.from(id)
                .map(entity -> new Item(
                        entity.id(),
                        entity.geometry(),
                        OptionalLong.of(entity.eventTime()),
                        () -> FlatState.of(entity.feature(hasNames))));
    }

    @Override
    Envelope extent() throws WorldUnavailableException, InterruptedException {
        Envelope extent = new Envelope();
        state.from("")
                .forEach(entity -> extent.expandToInclude(entity.geometry().getEnvelopeInternal()));
        return extent;
    }

    @Override
    synchronized Fields fields() throws WorldUnavailableException, InterruptedException {
        Fields known = fields;
        if (known == null || System.nanoTime() - nextScan >= 0) {
            Stream<Item> all = from("");
            long begin = System.nanoTime();
            known = new Fields(FlatState.FIXED, all);
            long end = System.nanoTime();
            nextScan = end + PAUSE_PER_SCAN * (end - begin);
            fields = known;
        }
        return known;
    }

    @Override
    Fields knownFields() throws WorldUnavailableException, InterruptedException {
        Fields known = fields;
        return known == null ? fields() : known;
    }
}
