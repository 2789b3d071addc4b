package io.hereabouts.cli.world;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.exporting.GeoJsonExport;
import io.hereabouts.world.exporting.SortedFeatures;
import java.io.BufferedWriter;
import java.io.FilterWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "export",
        description = "Writes the entities as GeoJSON, sorted by id.",
        footer = {
            "# Export the world model, and import it again.",
            "hereabouts world export -o city.geojson.gz",
            "hereabouts world import city.geojson.gz --category-property categories"
        })
final class WorldExportCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "file to write, gzipped if the name ends in .gz; default: standard output")
    private @Nullable Path output;

    @Option(
            names = "--format",
            paramLabel = "geojson|geojson-seq",
            defaultValue = "geojson",
            description = "geojson writes one FeatureCollection, and geojson-seq a text sequence (RFC 8142); default:"
                    + " ${DEFAULT-VALUE}")
    private String format = "geojson";

    @Option(
            names = "--category",
            paramLabel = "PATH",
            description = "export only the entities of this category and its subcategories")
    private @Nullable String category;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        GeoJsonExport.Form form = form();
        Category only = category();
        StackSettings settings = options.load();
        long count;
        try (SortedFeatures features = new SortedFeatures()) {
            WorldAccess.replay(settings, Wiring.of(settings), changes -> {
                changes.deletes().forEach(features::remove);
                for (PhysicalEntity entity : changes.upserts().values()) {
                    if (only == null || entity.isA(only)) {
                        features.put(entity);
                    } else {
                        // An earlier version of the entity may have had the category.
                        features.remove(entity.id());
                    }
                }
            });
            try (GeoJsonExport export = new GeoJsonExport(writer(), form)) {
                count = features.writeTo(export);
            } catch (IOException e) {
                throw new InputException("--output " + output + ": cannot be written: " + e.getMessage());
            }
        }
        if (spec.commandLine().getOut().checkError()) {
            throw new FailedException("standard output cannot be written");
        }
        spec.commandLine().getErr().println(count + " entities exported");
        return 0;
    }

    private Writer writer() throws IOException {
        if (output == null) {
            return new FilterWriter(spec.commandLine().getOut()) {
                @Override
                public void close() throws IOException {
                    flush();
                }
            };
        }
        OutputStream file = Files.newOutputStream(output);
        return new BufferedWriter(new OutputStreamWriter(
                output.toString().endsWith(".gz") ? new GZIPOutputStream(file) : file, StandardCharsets.UTF_8));
    }

    private GeoJsonExport.Form form() throws InputException {
        return switch (format) {
            case "geojson" -> GeoJsonExport.Form.COLLECTION;
            case "geojson-seq" -> GeoJsonExport.Form.SEQUENCE;
            default -> throw new InputException("--format is '" + format + "', expected geojson or geojson-seq");
        };
    }

    private @Nullable Category category() throws InputException {
        String path = category;
        return path == null ? null : InputException.checked("--category: ", () -> Category.of(path));
    }
}
