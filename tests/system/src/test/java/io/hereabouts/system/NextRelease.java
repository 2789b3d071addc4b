package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.release.Release;
import io.hereabouts.testkit.process.Launcher;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/**
 * Builds a next release from the current sources, which writes every kind of record with {@link WiderSchemas}. Only
 * the classes that differ are compiled, and they come first on the class path.
 */
final class NextRelease {

    static final Release NUMBER = new Release(Release.CURRENT.major(), Release.CURRENT.minor() + 1, 0);

    private static final Path RECORD = Path.of("../../schemas/src/main/java/io/hereabouts/schemas/record");
    private static final Path RELEASE =
            Path.of("../../libs/runtime/src/main/java/io/hereabouts/runtime/release/Release.java");
    private static final String WIDER = WiderSchemas.class.getName();

    /** The classes that differ. The launcher sorts the jars by name, and so puts this directory first. */
    private final Path changes;

    private final List<String> sources = new ArrayList<>(List.of("src/test/java/" + WIDER.replace('.', '/') + ".java"));

    private NextRelease(Path changes) {
        this.changes = changes;
    }

    /** Installs the release in a new directory, and returns that directory. */
    static Path installIn(Path home) throws IOException {
        NextRelease release = new NextRelease(Files.createDirectories(home.resolve("lib/0-changes.jar")));
        Path current = Launcher.home();
        Files.copy(
                current.resolve("bin/hereabouts"),
                Files.createDirectory(home.resolve("bin")).resolve("hereabouts"),
                StandardCopyOption.COPY_ATTRIBUTES);
        Files.createSymbolicLink(home.resolve("native"), current.resolve("native"));
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(current.resolve("lib"))) {
            for (Path jar : jars) {
                Files.createSymbolicLink(home.resolve("lib").resolve(jar.getFileName()), jar);
            }
        }
        release.compile();
        return home;
    }

    private void compile() throws IOException {
        change(
                RECORD.resolve("SchemaIds.java"),
                "new SchemaTable(CURRENT, RETIRED)",
                "new SchemaTable(CURRENT, " + WIDER + ".addedTo(RETIRED, CURRENT))",
                "return CURRENT.entrySet()",
                "return " + WIDER + ".addedTo(Map.of(), CURRENT).entrySet()");
        change(
                RECORD.resolve("Framing.java"),
                "byte[] encode(SpecificRecord record) {\n        return CODEC.get().encode(record);",
                "byte[] encode(SpecificRecord record) {\n        return " + WIDER
                        + ".encode(record, CODEC.get().encode(record));");
        change(
                RECORD.resolve("DeliveryBytes.java"),
                "return framed;",
                "try { return Framing.encode(decode(framed)); }"
                        + " catch (UndecodableException e) { throw new IllegalStateException(e); }");
        change(RELEASE, "CURRENT = " + constructorOf(Release.CURRENT), "CURRENT = " + constructorOf(NUMBER));
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none", "-nowarn", "-cp", System.getProperty("java.class.path"), "-d", changes.toString()));
        arguments.addAll(sources);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
    }

    private static String constructorOf(Release release) {
        return "new Release(" + release.toString().replace(".", ", ") + ")";
    }

    /** @param replacements pairs of a text in the source file and its replacement */
    private void change(Path source, String... replacements) throws IOException {
        String text = Files.readString(source);
        for (int i = 0; i < replacements.length; i += 2) {
            assertThat(text).containsOnlyOnce(replacements[i]);
            text = text.replace(replacements[i], replacements[i + 1]);
        }
        sources.add(
                Files.writeString(changes.resolve(source.getFileName()), text).toString());
    }
}
