package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Plural;
import io.hereabouts.world.importing.ImportSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Formats the summary of {@code world import} in at most 16 lines, however many categories the input has. */
final class ImportReport {

    private static final int MAX_CATEGORIES = 10;

    private ImportReport() {}

    static List<String> lines(ImportSummary summary, boolean dryRun) {
        List<String> lines = categories(
                summary.byCategory(), summary.byTopCategory(), dryRun ? "--json" : "'hereabouts world list'");
        lines.add(Plural.entities(summary.entities())
                + (dryRun ? " would be imported" : " imported")
                + (summary.repaired() > 0 ? " (" + summary.repaired() + " repaired)" : "")
                + exampleId(summary));
        if (summary.duplicates() > 0) {
            lines.add(features(summary.duplicates()) + " with a duplicate id; the last feature of each id is used");
        }
        if (summary.bad() > 0) {
            lines.add(features(summary.bad()) + " refused"
                    + (summary.incomplete() > 0
                            ? " (" + summary.incomplete() + " with parts that are not in the file)"
                            : ""));
        }
        if (summary.repairable() > 0) {
            lines.add("--repair may fix the geometry of "
                    + Plural.of(summary.repairable(), "refused feature", "refused features"));
        }
        if (summary.skipped() > 0) {
            lines.add(features(summary.skipped()) + " left out, for example for lack of a category");
        }
        return lines;
    }

    /**
     * Lists the number of entities in each category if there are few categories, and otherwise the largest top-level
     * categories.
     *
     * @param fullList the command or option with which the user can list all categories
     */
    static List<String> categories(Map<String, Long> byCategory, Map<String, Long> byTopCategory, String fullList) {
        List<String> lines = new ArrayList<>();
        if (byCategory.size() <= MAX_CATEGORIES) {
            byCategory.entrySet().forEach(each -> lines.add(row(each)));
            return lines;
        }
        byTopCategory.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(MAX_CATEGORIES)
                .forEach(each -> lines.add(row(each)));
        lines.add("%9s  %s lists all %d categories".formatted("...", fullList, byCategory.size()));
        return lines;
    }

    private static String exampleId(ImportSummary summary) {
        if (summary.firstId() == null) {
            return "";
        }
        return (summary.entities() == 1 ? ", with the id " : ", with ids such as ") + summary.firstId();
    }

    private static String row(Map.Entry<String, Long> category) {
        return "%9d  %s".formatted(category.getValue(), category.getKey());
    }

    private static String features(long count) {
        return Plural.of(count, "feature", "features");
    }
}
