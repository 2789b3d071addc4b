package io.hereabouts.perf.e2e;

import java.security.SecureRandom;
import java.util.HexFormat;

/** A random number that tells one run's entities, topics and messages from those of all others. */
record RunId(long value) {
    static RunId random() {
        return new RunId(new SecureRandom().nextLong());
    }

    /** The first levels of the run's topic names, entity ids and categories. */
    String prefix() {
        return "perf/" + HexFormat.of().toHexDigits(value);
    }
}
