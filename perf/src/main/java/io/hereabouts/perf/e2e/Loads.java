package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.MeasurementException;
import java.util.ArrayList;
import java.util.List;

/** Any number of {@link Load}s that are closed together. Not thread-safe. */
final class Loads implements AutoCloseable {
    private final List<Load> opened = new ArrayList<>();

    Load open(MeasuredBroker broker, Load.Plan plan) throws MeasurementException, InterruptedException {
        Load load = Load.open(broker, plan);
        opened.add(load);
        return load;
    }

    @Override
    public void close() {
        opened.forEach(Load::close);
    }
}
