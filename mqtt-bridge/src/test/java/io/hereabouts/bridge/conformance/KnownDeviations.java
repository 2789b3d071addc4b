package io.hereabouts.bridge.conformance;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.util.List;

/** Skips the cases of {@code conformance/deviations.txt}, in which the embedded broker violates the specification. */
final class KnownDeviations {

    private static final List<String> NAMES = PacketCase.lines("deviations.txt");

    private KnownDeviations() {}

    static void skip(String name) {
        assumeFalse(NAMES.contains(name), "a known deviation");
    }
}
