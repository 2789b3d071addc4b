package io.hereabouts.world.importing.guess;

import io.hereabouts.table.TableSample;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.Shape;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.locationtech.jts.geom.Coordinate;

/**
 * The first features of a file, before any import rule is applied. {@link ImportGuess} derives options from this
 * sample. Immutable.
 */
record FeatureSample(List<RawFeature> features) {

    static final FeatureSample EMPTY = new FeatureSample(List.of());

    private static final int MAX_COLUMNS = 500;

    /** Matches the OpenStreetMap ids that Overpass and osmium export, such as {@code way/123} and {@code w123}. */
    private static final Pattern OSM_ID = Pattern.compile("(node/|way/|relation/|[nwra])\\d+");

    /**
     * Reads features up to the row and byte limits of a {@link TableSample}. An error after the file is opened only
     * ends the sample early.
     *
     * @throws IOException if the file cannot be opened
     */
    static FeatureSample read(WorldFile file, ReadProgress progress) throws IOException {
        List<RawFeature> features = new ArrayList<>();
        long[] bytesRead = {0};
        try (FeatureReader reader = file.open((bytes, of) -> {
            bytesRead[0] = bytes;
            progress.read(bytes, of);
        })) {
            try {
                while (features.size() < TableSample.MAX_ROWS && bytesRead[0] < TableSample.MAX_BYTES) {
                    RawFeature next = reader.nextRaw();
                    if (next == null) {
                        break;
                    }
                    features.add(next);
                    progress.featureEnded();
                }
            } catch (IOException e) {
                // The import will run into the same error and report it, so the sample simply ends here.
                return new FeatureSample(features);
            }
        }
        return new FeatureSample(features);
    }

    /**
     * Returns the features' properties as a table. The columns are the 500 most frequent properties, sorted by name.
     */
    TableSample table() {
        var counts = features.stream()
                .flatMap(feature -> feature.properties().keySet().stream())
                .collect(Collectors.groupingBy(name -> name, Collectors.counting()));
        List<String> columns = counts.keySet().stream()
                .sorted((a, b) -> Long.compare(counts.getOrDefault(b, 0L), counts.getOrDefault(a, 0L)))
                .limit(MAX_COLUMNS)
                .sorted()
                .toList();
        return new TableSample(
                columns,
                features.stream()
                        .filter(each -> each.problem() == null || each.problem().kind() != RawFeature.Kind.LEFT_OUT)
                        .map(RawFeature::properties)
                        .toList());
    }

    /** Returns true if the sample is not empty, and none of its features has its own id. */
    boolean lacksIds() {
        return !features.isEmpty() && features.stream().allMatch(feature -> feature.id() == null);
    }

    /**
     * Returns true if most features have an OpenStreetMap id, and the default tag mapping assigns a category to most
     * features.
     */
    boolean isOsm() {
        return mostly(
                        features,
                        feature -> OSM_ID.matcher(String.valueOf(feature.id())).matches())
                && mostly(
                        features,
                        feature -> !CategoryRule.osmTags()
                                .apply(feature.properties(), Shape.POINT)
                                .isEmpty());
    }

    /**
     * Returns an explanation if nearly all coordinates look projected, or have longitude and latitude swapped. Returns
     * empty if the coordinates are plausible.
     */
    Optional<String> coordinateProblem() {
        if (isProjected()) {
            return Optional.of("The coordinates are too large for degrees, so they are probably projected, as in UTM."
                    + " Convert the file to WGS 84 longitude and latitude, for example with"
                    + " 'ogr2ogr -s_srs EPSG:CODE -t_srs EPSG:4326'.");
        }
        if (nearlyAll(positions(), each -> Math.abs(each.x) <= 90 && Math.abs(each.y) > 90)) {
            return Optional.of("Longitude and latitude seem to be swapped, because the latitudes are beyond 90°."
                    + " Exchange the two columns. In GeoJSON and WKT, the longitude must come first.");
        }
        return Optional.empty();
    }

    /** Returns true if nearly all coordinates are too large for degrees. */
    boolean isProjected() {
        return nearlyAll(positions(), each -> Math.abs(each.x) > 360 || Math.abs(each.y) > 360);
    }

    /** Returns true if nearly all coordinates are small enough for degrees. */
    boolean isInDegrees() {
        return nearlyAll(positions(), each -> Math.abs(each.x) <= 180 && Math.abs(each.y) <= 180);
    }

    private List<Coordinate> positions() {
        return features.stream()
                .map(feature ->
                        feature.geometry() == null ? null : feature.geometry().getCoordinate())
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Returns true if more than 95 % of the items pass the test. The threshold is high, so that a file with a mix of
     * valid and invalid rows is still imported, and its invalid rows are rejected one by one.
     */
    private static <T> boolean nearlyAll(List<T> items, Predicate<T> test) {
        return items.stream().filter(test).count() > 0.95 * items.size();
    }

    private static <T> boolean mostly(List<T> items, Predicate<T> test) {
        return 2 * items.stream().filter(test).count() > items.size();
    }
}
