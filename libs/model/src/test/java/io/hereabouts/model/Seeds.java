package io.hereabouts.model;

import java.util.Random;
import java.util.stream.LongStream;

/** Provides the seeds of randomized tests. This module cannot use the test kit, which depends on it. */
public final class Seeds {

    /** For {@code @MethodSource}: one seed, or four in {@code ./verify full}. */
    public static final String FIXED = "io.hereabouts.model.Seeds#fixed";

    /** For {@code @MethodSource}: the fixed seeds and a random seed, which is printed. */
    public static final String FIXED_AND_RANDOM = "io.hereabouts.model.Seeds#fixedAndRandom";

    private Seeds() {}

    static LongStream fixed() {
        return LongStream.rangeClosed(1, Integer.getInteger("hereabouts.test.scale", 1));
    }

    static LongStream fixedAndRandom() {
        long seed = new Random().nextLong();
        System.out.println("random seed " + seed);
        return LongStream.concat(fixed(), LongStream.of(seed));
    }
}
