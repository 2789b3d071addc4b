package io.hereabouts.resolver.importing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A layer with geometries, as {@code ogrinfo} describes it.
 *
 * @param features how many; negative if the format cannot tell
 * @param primaryKey the column of its feature ids, or null if these are mere row numbers
 */
record GdalLayer(String name, long features, @Nullable String primaryKey, boolean hasReferenceSystem) {

    /** A GeoPackage must name a system, so it has placeholders, such as "Undefined geographic SRS". */
    private static final Pattern NO_REFERENCE_SYSTEM = Pattern.compile("\\(unknown\\)|\\w+\\[\"Undefined ");

    /**
     * The layer of this name, or without a name the only one that has features.
     *
     * @throws IOException if there is no such layer; the message lists those that there are
     */
    static GdalLayer of(Path file, @Nullable String name) throws IOException {
        List<GdalLayer> all = all(file);
        List<GdalLayer> filled =
                all.stream().filter(layer -> layer.features != 0).toList();
        String choice = filled.stream().map(GdalLayer::describe).collect(Collectors.joining(", "));
        if (name != null) {
            return all.stream()
                    .filter(layer -> layer.name.equals(name))
                    .findFirst()
                    .orElseThrow(() ->
                            new IOException(file + " has no layer '" + name + "' with geometries; it has: " + choice));
        }
        if (filled.isEmpty()) {
            throw new IOException(file + " has no features with geometries");
        }
        if (filled.size() > 1) {
            throw new IOException(
                    file + " has several layers; choose one with --layer, or 'layer' in a manifest: " + choice);
        }
        return filled.get(0);
    }

    private String describe() {
        return features < 0 ? name : name + " (" + features + (features == 1 ? " feature)" : " features)");
    }

    /** Reads the text form, because {@code ogrinfo -json} needs GDAL 3.7. */
    private static List<GdalLayer> all(Path file) throws IOException {
        String summary;
        try (GdalProcess ogrinfo = new GdalProcess(List.of("ogrinfo", "-ro", "-so", "-al", "-nomd"), file)) {
            summary = new String(ogrinfo.output().readAllBytes(), StandardCharsets.UTF_8);
            ogrinfo.awaitSuccess();
        }
        return Arrays.stream(summary.split("(?m)^(?=Layer name: )", -1))
                .filter(text -> text.startsWith("Layer name: ") && !"None".equals(value(text, "Geometry: ")))
                .map(GdalLayer::parse)
                .toList();
    }

    private static GdalLayer parse(String text) {
        String count = value(text, "Feature Count: ");
        String system = value(text, "Layer SRS WKT:\\R");
        return new GdalLayer(
                String.valueOf(value(text, "Layer name: ")),
                count == null ? -1 : Long.parseLong(count),
                value(text, "FID Column = "),
                system == null || !NO_REFERENCE_SYSTEM.matcher(system).lookingAt());
    }

    /** The rest of the first line that begins with the label, a regular expression. */
    private static @Nullable String value(String text, String label) {
        Matcher line = Pattern.compile("(?m)^" + label + "(.*)").matcher(text);
        return line.find() ? line.group(1) : null;
    }
}
