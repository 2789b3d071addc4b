package io.hereabouts.model;

import java.util.Random;
import java.util.stream.LongStream;

/** Provides the seeds of randomized tests. */
public final class Seeds {

    /** For {@code @MethodSource}: the seeds 1 to 4. */
    public static final String FIXED = "io.hereabouts.model.Seeds#fixed";

    /** For {@code @MethodSource}: the fixed seeds and a random seed, which is printed. */
    public static final String FIXED_AND_RANDOM = "io.hereabouts.model.Seeds#fixedAndRandom";

    /** For {@code @MethodSource} of an expensive test: the seed 1 and a random seed, which is printed. */
    public static final String ONE_AND_RANDOM = "io.hereabouts.model.Seeds#oneAndRandom";

    private Seeds() {}

    static LongStream fixed() {
        return LongStream.rangeClosed(1, 4);
    }

    static LongStream oneAndRandom() {
        return LongStream.of(1, random());
    }

    static LongStream fixedAndRandom() {
        return LongStream.concat(fixed(), LongStream.of(random()));
    }

    private static long random() {
        long seed = new Random().nextLong();
        System.out.println("random seed " + seed);
        return seed;
    }
}
