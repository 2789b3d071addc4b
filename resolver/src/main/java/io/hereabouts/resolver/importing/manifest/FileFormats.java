package io.hereabouts.resolver.importing.manifest;

import io.hereabouts.resolver.importing.CsvFile;
import io.hereabouts.resolver.importing.CsvLayout;
import io.hereabouts.resolver.importing.GdalFile;
import io.hereabouts.resolver.importing.GeoJsonFile;
import io.hereabouts.resolver.importing.GeoJsonSequence;
import io.hereabouts.resolver.importing.ImportRules;
import io.hereabouts.resolver.importing.ReadProgress;
import io.hereabouts.resolver.importing.WorldFile;
import io.hereabouts.resolver.importing.osm.OsmPbfFile;
import io.hereabouts.resolver.importing.osm.OsmXmlFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Finds out what format a file is in. Goes by its first bytes, since the name may be wrong. No state. */
public final class FileFormats {

    /** The formats that our own readers read, and all others. */
    public enum Format {
        CSV,
        GEOJSON,
        GEOJSON_SEQ,
        OSM_PBF,
        OSM_XML,
        /** Only GDAL may be able to read the file. That includes GeoJSON in another reference system than WGS 84. */
        OTHER;

        /**
         * Returns a file of this format with our own reader, which reads no other file.
         *
         * @param csv the layout of a CSV file; null if it has commas, is in UTF-8 and has no geometry
         * @throws IllegalStateException for {@link #OTHER}
         */
        public WorldFile reader(Path file, @Nullable CsvLayout csv, ImportRules rules) {
            return switch (this) {
                case CSV -> new CsvFile(file, csv == null ? CsvLayout.of(new CsvLayout.Nowhere()) : csv, rules);
                case GEOJSON -> new GeoJsonFile(file, rules);
                case GEOJSON_SEQ -> new GeoJsonSequence(file, rules);
                case OSM_PBF -> new OsmPbfFile(file, rules);
                case OSM_XML -> new OsmXmlFile(file, rules);
                case OTHER -> throw new IllegalStateException("only GDAL can read " + file);
            };
        }
    }

    private FileFormats() {}

    /** True if the features' properties are OpenStreetMap tags, so that categories need not be given. */
    public static boolean isOsm(Path file) throws IOException {
        return OsmPbfFile.isPbf(file) || OsmXmlFile.isOsmXml(file);
    }

    /**
     * Finds out the format by the file's content. Only CSV goes by the name, because nothing tells it from other text.
     * A missing file counts as GeoJSON, whose reader reports that.
     *
     * @param name the name by which the user knows the file
     */
    public static Format detect(Path file, String name, ReadProgress progress) throws IOException {
        if (OsmPbfFile.isPbf(file)) {
            return Format.OSM_PBF;
        }
        if (OsmXmlFile.isOsmXml(file)) {
            return Format.OSM_XML;
        }
        if (GeoJsonSequence.isSequence(file)) {
            return Format.GEOJSON_SEQ;
        }
        if (!GeoJsonFile.isSomethingElse(file, progress)) {
            return Format.GEOJSON;
        }
        return name.matches("(?is).*\\.(csv|tsv|txt)(\\.gz)?") ? Format.CSV : Format.OTHER;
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
        Format format = csv == null ? detect(file, file.toString(), ReadProgress.NONE) : Format.CSV;
        if (format == Format.OTHER) {
            return GdalFile.checked(file, layer, rules);
        }
        if (layer != null) {
            throw new IOException(file + (Files.exists(file) ? " has no layers" : ": no such file"));
        }
        if (format == Format.CSV && csv == null && !rules.moving()) {
            throw new IOException(file + " is CSV; name its columns with 'csv' in the manifest");
        }
        return format.reader(file, csv, rules);
    }
}
