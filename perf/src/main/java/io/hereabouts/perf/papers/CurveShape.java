package io.hereabouts.perf.papers;

/** The shapes of curve that {@link Fit} chooses from, ordered from the slowest growth to the fastest. */
enum CurveShape {
    /** {@code y = a} */
    CONSTANT("constant"),
    /** {@code y = a + b · ln x} */
    LOGARITHMIC("logarithmic"),
    /** {@code y = a + b · x} */
    LINEAR("linear");

    private final String title;

    CurveShape(String title) {
        this.title = title;
    }

    /** Returns the shape's name in reports. */
    String title() {
        return title;
    }

    /**
     * Transforms x so that the curve becomes a straight line: returns ln x for the logarithmic shape, and x otherwise.
     */
    double of(double x) {
        return this == LOGARITHMIC ? Math.log(x) : x;
    }
}
