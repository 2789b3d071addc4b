package io.hereabouts.perf.papers;

import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.math3.stat.regression.SimpleRegression;

/**
 * A curve fitted to measured points by least squares. Immutable.
 *
 * <p>Akaike's information criterion, corrected for small samples, decides which {@link CurveShape} explains the points
 * best. It prefers a curve with a slope only if that curve fits better than chance would explain.
 *
 * <p>Measurements also have systematic errors that repeating them on one machine does not reveal, such as those from
 * caches and other processes. The criterion assumes such an error of {@value #SYSTEMATIC_ERROR} times the mean. A slope
 * that changes y by less than that over all x therefore counts as constant.
 *
 * @param slope the coefficient b of the {@link CurveShape}; 0 for a constant
 * @param aic the value of the criterion; smaller is better
 */
record Fit(CurveShape shape, double intercept, double slope, double aic) {

    /** The systematic error that is assumed for every measurement, as a fraction of the mean of y. */
    static final double SYSTEMATIC_ERROR = 0.1;

    private static final int MIN_POINTS = 6;

    /**
     * Two curves count as equally good if their information criteria differ by at most this much (Burnham and Anderson,
     * 2002, chapter 2.6).
     */
    private static final double AIC_TOLERANCE = 2;

    /** A measured point. Its x must be positive, because the logarithm of x is taken. */
    record Point(double x, double y) {}

    /**
     * Returns the curve that explains the points best. Among equally good curves, the one that grows most slowly wins.
     * Falling curves are not considered, so a time that decreases with x counts as constant.
     *
     * @param points at least six points, with at least three different values of x
     */
    static Fit best(List<Point> points) {
        if (points.size() < MIN_POINTS
                || points.stream().map(Point::x).distinct().count() < 3) {
            throw new IllegalArgumentException(points.size() + " points are too few to tell a curve from another");
        }
        List<Fit> fits = Stream.of(CurveShape.values())
                .map(shape -> of(shape, points))
                .filter(fit -> fit.slope >= 0)
                .toList();
        double best = fits.stream().mapToDouble(Fit::aic).min().orElseThrow();
        return fits.stream()
                .filter(fit -> fit.aic <= best + AIC_TOLERANCE)
                .findFirst()
                .orElseThrow();
    }

    private static Fit of(CurveShape shape, List<Point> points) {
        int n = points.size();
        double mean = points.stream().mapToDouble(Point::y).average().orElseThrow();
        SimpleRegression regression = new SimpleRegression();
        points.forEach(p -> regression.addData(shape.of(p.x), p.y));
        boolean constant = shape == CurveShape.CONSTANT;
        double squares = constant ? regression.getTotalSumSquares() : regression.getSumSquaredErrors();
        double error = squares / n + SYSTEMATIC_ERROR * SYSTEMATIC_ERROR * mean * mean;
        int unknowns = constant ? 2 : 3;
        double aic = n * Math.log(error) + 2.0 * unknowns + 2.0 * unknowns * (unknowns + 1) / (n - unknowns - 1);
        return constant
                ? new Fit(shape, mean, 0, aic)
                : new Fit(shape, regression.getIntercept(), regression.getSlope(), aic);
    }
}
