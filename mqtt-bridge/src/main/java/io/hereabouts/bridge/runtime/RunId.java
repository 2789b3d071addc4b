package io.hereabouts.bridge.runtime;

import java.security.SecureRandom;

/** The id of a <em>run</em>: it distinguishes one process from all others that have, or have had, the same edge id. */
public record RunId(String value) {

    public static RunId random() {
        return new RunId(Long.toUnsignedString(new SecureRandom().nextLong(), Character.MAX_RADIX));
    }
}
