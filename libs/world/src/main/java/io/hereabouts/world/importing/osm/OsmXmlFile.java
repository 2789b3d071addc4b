package io.hereabouts.world.importing.osm;

import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.world.importing.CountedFile;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.LocalFile;
import io.hereabouts.world.importing.ReadProgress;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An OpenStreetMap file to import, in XML, plain or gzipped. The file is converted to a temporary {@link OsmPbfFile},
 * so that both formats produce the same entities. GDAL's driver is not used, because it produces different ids and
 * areas, and silently shortens ways whose nodes are missing.
 *
 * @param rules the rules that turn features into entities
 */
public record OsmXmlFile(Path file, ImportRules rules) implements LocalFile {

    private static final int PROLOG_BYTES = 4096;
    private static final Pattern ELEMENT = Pattern.compile("<(\\w+)");

    /** Returns true if the file exists and is XML with the root element {@code osm}. */
    public static boolean isOsmXml(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try (InputStream in = CountedFile.open(file, ReadProgress.NONE)) {
            String start = new String(in.readNBytes(PROLOG_BYTES), StandardCharsets.UTF_8);
            Matcher root = ELEMENT.matcher(start);
            return start.replace("\uFEFF", "").stripLeading().startsWith("<")
                    && root.find()
                    && root.group(1).equals("osm");
        } catch (EOFException e) {
            // The gzip file is truncated. The reader of another format will report that, with the position.
            return false;
        }
    }

    @Override
    public List<String> idPrefixes() {
        return new OsmPbfFile(file, rules).idPrefixes();
    }

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        Path pbf = TemporaryFiles.createFile(TemporaryFiles.DIRECTORY, "osm");
        pbf.toFile().deleteOnExit();
        try {
            try (InputStream in = CountedFile.open(file, progress);
                    OutputStream out = Files.newOutputStream(pbf)) {
                XmlToPbf.convert(file, in, out);
            }
            return new OsmPbfFile(pbf, rules).open(progress);
        } finally {
            // The reader has already opened the file, and can still read it after the deletion.
            Files.delete(pbf);
        }
    }
}
