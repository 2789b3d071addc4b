package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.process.Launcher;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.apache.avro.Schema;
import org.apache.avro.compiler.specific.SpecificCompiler;
import org.apache.avro.compiler.specific.SpecificCompiler.FieldVisibility;
import org.apache.avro.generic.GenericData.StringType;

/**
 * Builds two releases from the current sources, for an upgrade in which {@code Publication} gains a field. The first
 * release can read the new schema but writes the old one. The second writes the new schema. Only the classes that
 * differ are compiled, and they come first on the class path.
 */
final class Release {

    /** The schema id under which the second release writes publications. */
    static final int NEW_ID = SchemaIds.BASE + 99;

    private static final Path SCHEMAS = Path.of("../..", "schemas", "src", "main");

    /** The source file that turns a client's PUBLISH into a publication. */
    private static final Path MAKER = Path.of(
            "../..",
            "mqtt-bridge",
            "src",
            "main",
            "java",
            "io",
            "hereabouts",
            "bridge",
            "connection",
            "PublicationReader.java");

    private static final Path IDS = Path.of("io", "hereabouts", "schemas", "record");

    /** The Avro definition of the new field. It is not added at the end, because the payload must be the last field. */
    private static final String NEW_FIELD = "{\"name\": \"site\", \"type\": \"string\", \"default\": \"here\"},\n    ";

    private final Path home;

    /** The classes and resources that differ. The launcher sorts the jars by name, and so puts this directory first. */
    private final Path directory;

    /** Installs the current release. */
    private Release(Path home) throws IOException {
        this.home = home;
        this.directory = Files.createDirectories(home.resolve("lib/0-changes.jar"));
        Path current = Launcher.home();
        Files.copy(
                current.resolve("bin/hereabouts"),
                Files.createDirectory(home.resolve("bin")).resolve("hereabouts"),
                StandardCopyOption.COPY_ATTRIBUTES);
        Files.createSymbolicLink(home.resolve("native"), current.resolve("native"));
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(current.resolve("lib"))) {
            for (Path jar : jars) {
                Files.createSymbolicLink(directory.resolveSibling(jar.getFileName()), jar);
            }
        }
    }

    /** Builds the first release, which can read the new schema but writes the old one. */
    static Release before(Path directory) throws IOException {
        Release release = new Release(directory);
        release.resource("next/" + NEW_ID + "-publication.avsc", withNewField());
        String ids = replace(
                ids(),
                "NEXT = read(Map.of());",
                "NEXT = read(Map.of(" + NEW_ID + ", \"next/" + NEW_ID + "-publication.avsc\"));");
        release.compile(List.of(release.source("SchemaIds.java", ids)));
        return release;
    }

    /** Builds the second release, which can read the old schema but writes the new one. */
    static Release after(Path directory) throws IOException {
        Release release = new Release(directory);
        List<Path> sources = new ArrayList<>(release.records());
        String maker = replace(
                Files.readString(MAKER), "forwardedProperties(message),", "forwardedProperties(message), \"there\",");
        sources.add(release.source("PublicationReader.java", maker));
        release.compile(sources);
        return release;
    }

    /**
     * Builds an incomplete installation of {@link #after}, in which some classes are still those of the current
     * release.
     */
    static Release halfInstalled(Path directory) throws IOException {
        Release release = new Release(directory);
        release.compile(release.records());
        return release;
    }

    private List<Path> records() throws IOException {
        resource("retired/1-publication.avsc", publication());
        String ids = replace(ids(), "PUBLICATION = BASE + 1;", "PUBLICATION = " + NEW_ID + ";");
        String retired = "RETIRED = read(Map.ofEntries(";
        ids = replace(ids, retired, retired + "Map.entry(BASE + 1, \"retired/1-publication.avsc\"),");
        List<Path> sources = new ArrayList<>(List.of(source("SchemaIds.java", ids)));
        String decoder = replace(
                recordSource("PublicationDecoder.java"), "userProperties(in),", "userProperties(in), in.nextString(),");
        sources.add(source("PublicationDecoder.java", decoder));
        // The compiler has copied the old id into this class.
        sources.add(source("Framing.java", recordSource("Framing.java")));
        sources.addAll(recordClasses());
        return sources;
    }

    /** Returns the directory in which this release is installed. */
    Path home() {
        return home;
    }

    private static String ids() throws IOException {
        return recordSource("SchemaIds.java");
    }

    private static String recordSource(String name) throws IOException {
        return Files.readString(SCHEMAS.resolve("java").resolve(IDS).resolve(name));
    }

    private static String publication() throws IOException {
        return Files.readString(SCHEMAS.resolve("avro").resolve("publication.avsc"));
    }

    private static String withNewField() throws IOException {
        return replace(publication(), "{\"name\": \"payload\"", NEW_FIELD + "{\"name\": \"payload\"");
    }

    private static String replace(String text, String what, String with) {
        assertThat(text).contains(what);
        return text.replace(what, with);
    }

    private void resource(String name, String text) throws IOException {
        Path file = directory.resolve(IDS).resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private Path source(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    /** Generates the sources of the new record classes, with the same settings as the build's avro-maven-plugin. */
    private List<Path> recordClasses() throws IOException {
        SpecificCompiler compiler = new SpecificCompiler(new Schema.Parser().parse(withNewField()));
        compiler.setStringType(StringType.String);
        compiler.setFieldVisibility(FieldVisibility.PRIVATE);
        compiler.setCreateSetters(false);
        Path sources = Files.createDirectories(directory.resolve("sources"));
        compiler.compileToDestination(null, sources.toFile());
        try (Stream<Path> files = Files.walk(sources)) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }

    private void compile(List<Path> sources) {
        JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none", "-nowarn", "-cp", System.getProperty("java.class.path"), "-d", directory.toString()));
        sources.forEach(source -> arguments.add(source.toString()));
        assertThat(javac.run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
    }
}
