package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps tests/README.md true. That page names a test in CI for each promise of the project. */
class PromisesTest {

    private static final Path ROOT = Path.of("../..");
    private static final Pattern GUARD = Pattern.compile("`(\\w+(?:Test|IT|Contract|Conformance))(?:#(\\w+))?`");
    private static final Pattern DATA_SET = Pattern.compile("PublishedData\\.require|StationStatus\\.ofOslo");

    /** The name of a method of a top-level class, and the rest of that method. */
    private static final Pattern METHOD = Pattern.compile("(?ms)^    \\w[^\\n=(]* (\\w+)\\((.*?)^    }");

    @Test
    void shouldNameOnlyTestsThatRunByDefault() throws IOException {
        List<Path> sources = testSources();
        List<MatchResult> guards = GUARD.matcher(promises()).results().toList();
        List<String> missing = new ArrayList<>();
        for (MatchResult guard : guards) {
            boolean runs = false;
            for (Path source : sources) {
                runs |= source.endsWith(guard.group(1) + ".java")
                        && isUntagged(source, guard.group(2))
                        && isInstantiated(source, sources);
            }
            if (!runs) {
                missing.add(guard.group());
            }
        }

        assertThat(guards).map(MatchResult::group).isNotEmpty().containsAll(find("(`\\w+#\\w+`)", promises()));
        assertThat(missing).as("tests that do not exist, or that have a tag").isEmpty();
    }

    /** On GitHub, CI has no data sets, and skips the tests that need them. */
    @Test
    void shouldNameNoTestThatNeedsADataSet() throws IOException {
        List<Path> sources = testSources();
        List<String> needingData = new ArrayList<>();
        for (MatchResult guard : GUARD.matcher(promises()).results().toList()) {
            for (Path source : sources) {
                if (source.endsWith(guard.group(1) + ".java") && readsDataSet(code(source), guard.group(2))) {
                    needingData.add(guard.group());
                }
            }
        }

        assertThat(needingData).isEmpty();
    }

    /**
     * Tests whether a method reads a data set, either itself or through other methods of its class. Without a method,
     * tests the whole class.
     */
    private static boolean readsDataSet(String code, String method) {
        if (method == null) {
            return DATA_SET.matcher(code).find();
        }
        Map<String, String> unvisited = new HashMap<>();
        METHOD.matcher(code).results().forEach(each -> unvisited.merge(each.group(1), each.group(2), String::concat));
        Deque<String> called = new ArrayDeque<>(List.of(method));
        while (!called.isEmpty()) {
            String body = Objects.requireNonNullElse(unvisited.remove(called.pop()), "");
            if (DATA_SET.matcher(body).find()) {
                return true;
            }
            called.addAll(find("(?<![\\w.])(\\w+)\\(", body));
        }
        return false;
    }

    @Test
    void shouldListEveryGuaranteePaperAndAttacker() throws IOException {
        String architecture = read("ARCHITECTURE.md");
        List<String> guarantees = find("(?m)^\\| (?!subject )(.+?) \\|", section(architecture, "Guarantees"));
        List<String> papers = find("(?m)^### (.+):", section(architecture, "The three papers"));
        List<String> attackers = find("(?m)^### (An? .+)", section(read("SECURITY.md"), "Threat model"));

        assertThat(List.of(guarantees, papers, attackers)).noneMatch(List::isEmpty);
        String page = promises();
        assertThat(find("(?m)^- \\*\\*(.+?)\\*\\*", page))
                .containsAll(guarantees)
                .containsAll(papers);
        assertThat(find("(?m)^### (.+)", page)).containsAll(attackers);
    }

    /** Tests whether the class has no tag, and has the method without a tag. Without a method, nothing may have one. */
    private static boolean isUntagged(Path source, String method) throws IOException {
        String code = code(source);
        if (method == null) {
            return !code.contains("@Tag(");
        }
        return declaresUntagged(code, " void " + method + "(");
    }

    /** Reads a test without the tags core and extended, which only choose between the two tiers of CI. */
    private static String code(Path source) throws IOException {
        return Files.readString(source).replaceAll("@Tag\\(\"(core|extended)\"\\)", "");
    }

    private static boolean declaresUntagged(String code, String text) {
        int declaration = code.indexOf(text);
        // A blank line separates the annotations of a member from the previous member.
        return declaration >= 0
                && !code.contains("\n@Tag(")
                && !code.substring(code.lastIndexOf("\n\n", declaration), declaration)
                        .contains("@Tag(");
    }

    /** Tests whether JUnit runs a class. An abstract class needs a subclass without a tag, which may be nested. */
    private static boolean isInstantiated(Path source, List<Path> sources) throws IOException {
        String name = source.getFileName().toString().replace(".java", "");
        if (!Files.readString(source).contains("abstract class " + name + " ")) {
            return true;
        }
        for (Path other : sources) {
            if (other.toString().matches(".*(Test|IT)\\.java")
                    && declaresUntagged(code(other), " extends " + name + " ")) {
                return true;
            }
        }
        return false;
    }

    private static List<Path> testSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : find("<module>(.+)</module>", read("pom.xml"))) {
            Path tests = ROOT.resolve(module).resolve("src/test/java");
            if (Files.isDirectory(tests)) {
                try (Stream<Path> files = Files.walk(tests)) {
                    files.forEach(sources::add);
                }
            }
        }
        return sources;
    }

    /** Returns the page without its last two sections, which also name tests outside CI. */
    private static String promises() throws IOException {
        String page = read("tests/README.md");
        return page.substring(0, page.indexOf("\n## What the tests replace\n"));
    }

    private static String section(String page, String heading) {
        return find("(?s)\n## " + heading + "\n(.*?)(?:\n## |\\z)", page).get(0);
    }

    private static List<String> find(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String read(String file) throws IOException {
        return Files.readString(ROOT.resolve(file));
    }
}
