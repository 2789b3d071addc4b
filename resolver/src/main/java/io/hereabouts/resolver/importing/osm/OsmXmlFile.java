package io.hereabouts.resolver.importing.osm;

import io.hereabouts.resolver.importing.CountedFile;
import io.hereabouts.resolver.importing.FeatureReader;
import io.hereabouts.resolver.importing.ImportRules;
import io.hereabouts.resolver.importing.LocalFile;
import io.hereabouts.resolver.importing.ReadProgress;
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
 * An OpenStreetMap file in XML, plain or gzipped. It is converted to a temporary {@link OsmPbfFile}, so both give the
 * same entities. GDAL's driver would not: it has other ids and areas, and shortens a way that lacks nodes in silence.
 *
 * @param file where it is
 * @param rules how its features become entities
 */
public record OsmXmlFile(Path file, ImportRules rules) implements LocalFile {

    private static final int PROLOG_BYTES = 4096;
    private static final Pattern ELEMENT = Pattern.compile("<(\\w+)");

    /** True if the file is XML with the root element {@code osm}; false too if there is no such file. */
    public static boolean isOsmXml(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try (InputStream in = new CountedFile(file, ReadProgress.NONE).content()) {
            String start = new String(in.readNBytes(PROLOG_BYTES), StandardCharsets.UTF_8);
            Matcher root = ELEMENT.matcher(start);
            return start.replace("\uFEFF", "").stripLeading().startsWith("<")
                    && root.find()
                    && root.group(1).equals("osm");
        } catch (EOFException e) {
            // gzip that breaks off, which the reader of another format reports with its position
            return false;
        }
    }

    @Override
    public List<String> idPrefixes() {
        return new OsmPbfFile(file, rules).idPrefixes();
    }

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        Path pbf = Files.createTempFile("hereabouts-", ".osm.pbf");
        pbf.toFile().deleteOnExit();
        try {
            try (InputStream in = new CountedFile(file, progress).content();
                    OutputStream out = Files.newOutputStream(pbf)) {
                XmlToPbf.convert(file, in, out);
            }
            return new OsmPbfFile(pbf, rules).open(progress);
        } finally {
            // the reader has it open
            Files.delete(pbf);
        }
    }
}
