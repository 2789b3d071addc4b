package io.hereabouts.testkit.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.opentest4j.AssertionFailedError;

/**
 * A part of a Markdown page that a test renders from the code. The part is committed between the lines
 * {@code <!-- generated: NAME -->} and {@code <!-- end generated -->}, so that the page is complete without a build.
 */
public final class GeneratedSection {
    private static final String UPDATE = "hereabouts.docs.update";

    private GeneratedSection() {}

    /**
     * Fails if the section differs from {@code markdown}. With {@code -Dhereabouts.docs.update=true}, this method
     * rewrites the section instead.
     *
     * @param page the path from the root of the repository, such as {@code docs/reference/metrics.md}
     */
    public static synchronized void verify(String page, String name, String markdown) {
        String begin = "<!-- generated: " + name + " -->";
        String end = "<!-- end generated -->";
        String expected = "\n\n" + markdown.strip() + "\n\n";
        try {
            Path file = locate(page);
            String text = Files.readString(file);
            int from = text.indexOf(begin) + begin.length();
            int to = text.indexOf(end, from);
            if (!text.contains(begin) || to < 0) {
                throw new AssertionError(page + " lacks the lines " + begin + " and " + end);
            }
            String actual = text.substring(from, to);
            if (Boolean.getBoolean(UPDATE)) {
                Files.writeString(file, text.substring(0, from) + expected + text.substring(to));
            } else if (!actual.equals(expected)) {
                throw new AssertionFailedError(
                        "Section '%s' of %s is out of date; run this test with -D%s=true".formatted(name, page, UPDATE),
                        expected,
                        actual);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Searches upwards, because tests run in the directory of their module. */
    static Path locate(String page) {
        for (Path directory = Path.of("").toAbsolutePath(); directory != null; directory = directory.getParent()) {
            if (Files.exists(directory.resolve(page))) {
                return directory.resolve(page);
            }
        }
        throw new AssertionError("The page " + page + " does not exist");
    }
}
