package io.hereabouts.console.ogc;

import io.hereabouts.console.ogc.FeatureCollection.Item;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.HttpStatusException;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.prep.PreparedGeometry;
import org.locationtech.jts.geom.prep.PreparedGeometryFactory;

/** The parsed parameters of a request for the items of a collection (OGC 17-069r4, 7.15). Not thread-safe. */
final class ItemsQuery {

    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 10_000;

    /** A time interval in epoch milliseconds that includes both ends. */
    private record Interval(long start, long end) {}

    private static final Interval ALWAYS = new Interval(Long.MIN_VALUE, Long.MAX_VALUE);

    private final int limit;
    private final String after;
    private final Interval interval;

    /**
     * The parameter {@code bbox} as one box, or as two if it crosses the antimeridian. Empty if the parameter is
     * absent.
     */
    private final List<PreparedGeometry> boxes;

    /**
     * Parses the query parameters.
     *
     * @throws HttpStatusException 400 if a parameter is invalid; the message names the parameter
     */
    ItemsQuery(Map<String, String> parameters) {
        this.limit = read(parameters, "limit", ItemsQuery::limit).orElse(DEFAULT_LIMIT);
        this.after = parameters.getOrDefault("after", "");
        this.interval = read(parameters, "datetime", ItemsQuery::interval).orElse(ALWAYS);
        this.boxes = read(parameters, "bbox", ItemsQuery::boxes).orElse(List.of());
    }

    int limit() {
        return limit;
    }

    /** Returns the id of the last feature on the previous page, or an empty string for the first page. */
    String after() {
        return after;
    }

    boolean selectsAll() {
        return boxes.isEmpty() && interval.equals(ALWAYS);
    }

    /**
     * Returns whether a feature matches {@code bbox} and {@code datetime}. As the standard requires, a feature without
     * a geometry matches every box, and a feature without a time matches every interval.
     */
    boolean selects(Item item) {
        long time = item.time().orElse(interval.start());
        if (time < interval.start() || time > interval.end()) {
            return false;
        }
        if (boxes.isEmpty() || item.geometry().isEmpty()) {
            return true;
        }
        for (PreparedGeometry box : boxes) {
            if (box.intersects(item.geometry())) {
                return true;
            }
        }
        return false;
    }

    private static <T> Optional<T> read(Map<String, String> parameters, String name, Function<String, T> parser) {
        try {
            return Optional.ofNullable(parameters.get(name)).map(parser);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, name + ": is '" + parameters.get(name) + "', " + e.getMessage());
        }
    }

    /**
     * Parses {@code limit}. As the standard requires, a value above the maximum is reduced to it instead of being
     * rejected.
     */
    private static int limit(String text) {
        if (!text.matches("0{0,20}[1-9]\\d{0,20}")) {
            throw new IllegalArgumentException("expected a whole number from 1 to " + MAX_LIMIT);
        }
        return new BigInteger(text).min(BigInteger.valueOf(MAX_LIMIT)).intValue();
    }

    private static Interval interval(String text) {
        String[] ends = text.split("/", -1);
        if (ends.length != 2) {
            return new Interval(instant(text), instant(text));
        }
        Interval interval = new Interval(
                isOpen(ends[0]) ? ALWAYS.start() : instant(ends[0]), isOpen(ends[1]) ? ALWAYS.end() : instant(ends[1]));
        if (interval.equals(ALWAYS) || interval.start() > interval.end()) {
            throw new IllegalArgumentException("expected a start, an end, or a start that is not after the end");
        }
        return interval;
    }

    private static boolean isOpen(String end) {
        return end.isEmpty() || end.equals("..");
    }

    private static long instant(String text) {
        return Timestamps.parse(text)
                .orElseThrow(() -> new IllegalArgumentException("expected a time such as 2026-05-04T10:15:00Z, or"
                        + " start/end with .. for an open end; a plus sign has to be percent-encoded"));
    }

    private static List<PreparedGeometry> boxes(String text) {
        return BoundingBox.parse(text).envelopes().stream()
                .map(new GeometryFactory()::toGeometry)
                .map(PreparedGeometryFactory::prepare)
                .toList();
    }
}
