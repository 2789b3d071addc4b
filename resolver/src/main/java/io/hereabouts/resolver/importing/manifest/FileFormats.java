package io.hereabouts.resolver.importing.manifest;

import io.hereabouts.resolver.importing.CsvFile;
import io.hereabouts.resolver.importing.CsvLayout;
import io.hereabouts.resolver.importing.GdalFile;
import io.hereabouts.resolver.importing.GeoJsonFile;
import io.hereabouts.resolver.importing.GeoJsonSequence;
import io.hereabouts.resolver.importing.ImportRules;
import io.hereabouts.resolver.importing.WorldFile;
import io.hereabouts.resolver.importing.osm.OsmPbfFile;
import io.hereabouts.resolver.importing.osm.OsmXmlFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Finds out what format a file is in. Goes by its first bytes, since the name may be wrong. No state. */
public final class FileFormats {

    private FileFormats() {}

    /** True if the features' properties are OpenStreetMap tags, so that categories need not be given. */
    public static boolean isOsm(Path file) throws IOException {
        return OsmPbfFile.isPbf(file) || OsmXmlFile.isOsmXml(file);
    }

    /** True if the name says that it is CSV. */
    public static boolean isNamedCsv(Path file) {
        return file.toString().matches("(?i).*\\.[ct]sv(\\.gz)?");
    }

    /**
     * The file in its format. One that needs GDAL is read to its end now, see {@link GdalFile#checked}.
     *
     * @param csv its layout if it is CSV, else null: nothing tells CSV from other text
     * @param layer the layer to read, or null if there is only one
     * @throws IOException if it is there and cannot be read, or not with this layer; the message names it
     */
    public static WorldFile of(Path file, @Nullable CsvLayout csv, @Nullable String layer, ImportRules rules)
            throws IOException {
        WorldFile builtIn = builtIn(file, csv, rules);
        if (builtIn == null) {
            return GdalFile.checked(file, layer, rules);
        }
        if (layer != null) {
            throw new IOException(file + (Files.exists(file) ? " has no layers" : ": no such file"));
        }
        return builtIn;
    }

    private static @Nullable WorldFile builtIn(Path file, @Nullable CsvLayout csv, ImportRules rules)
            throws IOException {
        if (csv != null) {
            return new CsvFile(file, csv, rules);
        }
        if (OsmPbfFile.isPbf(file)) {
            return new OsmPbfFile(file, rules);
        }
        if (OsmXmlFile.isOsmXml(file)) {
            return new OsmXmlFile(file, rules);
        }
        if (GeoJsonSequence.isSequence(file)) {
            return new GeoJsonSequence(file, rules);
        }
        if (!GeoJsonFile.isSomethingElse(file)) {
            return new GeoJsonFile(file, rules);
        }
        if (isNamedCsv(file)) {
            if (rules.moving()) {
                return new CsvFile(file, CsvLayout.of(new CsvLayout.Nowhere()), rules);
            }
            throw new IOException(
                    file + " is CSV; name its columns with --lon and --lat or --wkt, or 'csv' in a manifest");
        }
        return null;
    }
}
