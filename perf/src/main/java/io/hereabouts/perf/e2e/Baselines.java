package io.hereabouts.perf.e2e;

import java.util.List;
import java.util.stream.Stream;

/**
 * The brokers that a benchmark compares the stack with: a Mosquitto that runs until {@link #close}, and the running
 * brokers that the user has named. A named broker may be another Hereabouts, so every baseline gets the same warm-up as
 * the stack.
 */
record Baselines(Mosquitto mosquitto, List<MeasuredBroker> named) implements AutoCloseable {

    /** Returns Mosquitto, followed by the named brokers. */
    List<MeasuredBroker> all() {
        return Stream.concat(Stream.of(mosquitto.broker()), named.stream()).toList();
    }

    @Override
    public void close() {
        mosquitto.close();
    }
}
