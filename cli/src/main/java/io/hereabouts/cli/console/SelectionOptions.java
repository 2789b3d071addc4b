package io.hereabouts.cli.console;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.InputText;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options by which {@code state} and {@code history} select entities. An entity must meet all of them. */
final class SelectionOptions {

    @Option(names = "--prefix", paramLabel = "TEXT", description = "only entities whose id begins with this text")
    private @Nullable String prefix;

    @Option(
            names = "--category",
            paramLabel = "CATEGORY",
            description = "only entities of this category or its subcategories")
    private @Nullable String category;

    @Option(
            names = "--neighborhood",
            paramLabel = "FILE",
            description = "only entities in the neighborhood that this JSON descriptor defines; - reads standard input")
    private @Nullable Path neighborhood;

    @Option(
            names = "--within",
            paramLabel = "FENCE",
            description = "only entities in this geofence: WKT, GeoJSON, 'CIRCLE (lon lat, meters)', 'ENTITY (id)',"
                    + " 'ENVELOPE (west, east, north, south)', 'AROUND (id, meters)', or the name of a file that"
                    + " contains a geofence")
    private @Nullable String within;

    @Option(names = "--bbox", paramLabel = "WEST,SOUTH,EAST,NORTH", description = "only entities in this bounding box")
    private @Nullable String bbox;

    /** Returns the query parameters for all options except {@code --neighborhood}, in a new map. */
    Map<String, String> parameters() throws InputException {
        Map<String, String> parameters = new LinkedHashMap<>();
        if (within != null) {
            parameters.put("within", InputText.geofence("--within", within));
        }
        Optional.ofNullable(bbox).ifPresent(text -> parameters.put("bbox", text));
        Optional.ofNullable(category).ifPresent(text -> parameters.put("category", text));
        // An empty prefix, as from an unset shell variable, must not count as a selection, or --forget would delete all
        // state without --all.
        Optional.ofNullable(prefix).filter(text -> !text.isEmpty()).ifPresent(text -> parameters.put("prefix", text));
        return parameters;
    }

    boolean hasEmptyPrefix() {
        return "".equals(prefix);
    }

    boolean hasNeighborhood() {
        return neighborhood != null;
    }

    /** Returns whether any option selects entities. */
    boolean selects() {
        return hasNeighborhood()
                || within != null
                || bbox != null
                || category != null
                || (prefix != null && !prefix.isEmpty());
    }

    /** Reads the body of a POST, or returns null for a GET. Call it once, because it can read standard input. */
    @Nullable
    String descriptor() throws InputException {
        return neighborhood == null ? null : InputText.read("--neighborhood", neighborhood);
    }
}
