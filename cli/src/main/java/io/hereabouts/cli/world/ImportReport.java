package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Plural;
import io.hereabouts.world.importing.ImportSummary;
import io.hereabouts.world.writing.ImportEffect;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Envelope;

/** Formats the summary of {@code world import} on one screen, however many categories the input has. */
final class ImportReport {

    static final String KEEP_OR_REPLACE =
            "to keep both, give the new entities other ids with --id-prefix; to replace the old ones, add"
                    + " --replace-other-categories";

    private static final int MAX_CATEGORIES = 10;
    private static final int MAX_REPLACEMENTS = 5;

    private ImportReport() {}

    /** @param effect empty if a dry run could not read the world model */
    static List<String> lines(ImportSummary summary, Optional<ImportEffect> effect, boolean dryRun) {
        List<String> lines = categories(
                summary.byCategory(), summary.byTopCategory(), dryRun ? "--json" : "'hereabouts world list'");
        lines.add(Plural.entities(summary.entities())
                + (dryRun ? " would be imported" : " imported")
                + (summary.repaired() > 0 ? " (" + summary.repaired() + " repaired)" : "")
                + exampleId(summary));
        Envelope extent = summary.extent();
        if (!extent.isNull()) {
            lines.add("at latitude " + range(extent.getMinY(), extent.getMaxY()) + ", longitude "
                    + range(extent.getMinX(), extent.getMaxX()));
        }
        effect.ifPresent(known -> lines.addAll(changes(known, dryRun)));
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
            lines.add(features(summary.skipped())
                    + " left out, for example for lack of a category, or as units, notes or totals of a table");
        }
        return lines;
    }

    private static List<String> changes(ImportEffect effect, boolean dryRun) {
        List<String> lines = new ArrayList<>();
        lines.add(effect.added() + " new, " + effect.changed() + " changed, " + effect.unchanged() + " unchanged");
        if (effect.ofOtherCategory() > 0) {
            lines.addAll(otherCategories(effect, !dryRun));
            if (dryRun) {
                lines.add(KEEP_OR_REPLACE);
            }
        } else if (dryRun && effect.changed() > 0) {
            lines.add(Plural.entities(effect.changed()) + " would be replaced:");
            lines.addAll(firstReplacements(effect, effect.changed()));
        }
        return lines;
    }

    /** Names the first entities of another category that an import has replaced, or would replace. */
    static List<String> otherCategories(ImportEffect effect, boolean isDone) {
        List<String> lines = new ArrayList<>();
        lines.add(Plural.entities(effect.ofOtherCategory()) + " of another category"
                + (isDone ? " replaced:" : " would be replaced:"));
        lines.addAll(firstReplacements(effect, effect.ofOtherCategory()));
        return lines;
    }

    private static List<String> firstReplacements(ImportEffect effect, long of) {
        List<String> lines = new ArrayList<>();
        effect.replacements().stream()
                .limit(Math.min(of, MAX_REPLACEMENTS))
                .forEach(each -> lines.add("  " + each.describe()));
        if (of > lines.size()) {
            lines.add("  and " + (of - lines.size()) + " more; --json lists the first 200");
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
                .limit(MAX_CATEGORIES - 1)
                .forEach(each -> lines.add(row(each)));
        lines.add("%9s  %s lists all %d categories".formatted("...", fullList, byCategory.size()));
        return lines;
    }

    private static String range(double from, double to) {
        return Stream.of(from, to)
                .map(each -> String.format(Locale.ROOT, "%.2f", each))
                .distinct()
                .collect(Collectors.joining(" to "));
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
