package io.hereabouts.world.importing.ids;

import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY;
import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY_UNDER;
import static io.hereabouts.world.importing.guess.ImportOption.DUPLICATE_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.ID;
import static io.hereabouts.world.importing.guess.ImportOption.ID_PREFIX;
import static io.hereabouts.world.importing.guess.ImportOption.KEEP_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.MOVING;
import static io.hereabouts.world.importing.guess.ImportOption.NUMBER_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.OSM;

import io.hereabouts.table.KnownIds;
import io.hereabouts.table.Names;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.GtfsFeed;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.guess.IdGuess;
import io.hereabouts.world.importing.guess.ImportChoices;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the guessed ids of an import by the whole file and by the stored entities, before anything is written:
 *
 * <ol>
 *   <li>If a value of a guessed id column repeats or is missing, those rows get ids of their own.
 *   <li>A file that is a version of a {@linkplain StoredList stored list} gets the prefix and the category of that list.
 *   <li>Any other file gets a prefix with which it replaces no entity of another category.
 *   <li>If the file has no ids, or its ids have shifted, stored places {@linkplain KeptIds keep their ids}.
 * </ol>
 *
 * <p>Each decision is an option, so importing with the resulting options gives the same ids. An option that the user
 * has given is never changed. Time and memory are linear in the size of the file. Not thread-safe.
 */
public final class ImportIds {

    /**
     * A file, or one layer of a file, with the options that were guessed from its beginning.
     *
     * @param name the name by which the user knows the file or the layer
     * @param fileName the name by which the user knows the whole file
     * @param given the options that the user has given
     * @param guessed those options together with the guessed options
     * @param rules the rules for these options
     * @param reader returns the file with other rules
     */
    public record Input(
            String name,
            String fileName,
            ImportChoices given,
            ImportChoices guessed,
            ImportRules rules,
            Function<ImportRules, WorldFile> reader) {

        /** Returns the singular noun that the guess has found for the features, such as {@code garden}. */
        private String noun() {
            return Stream.of(CATEGORY, CATEGORY_UNDER)
                    .filter(option -> !given.hasAny(option))
                    .flatMap(option -> Stream.ofNullable(guessed.values().get(option)))
                    .findFirst()
                    .orElseGet(() -> Names.nounOfFile(name));
        }

        private WorldFile file(ImportChoices choices, List<@Nullable String> assigned) {
            ImportRules chosen = choices.rules();
            ImportRules withIds = rules.withIds(chosen.ids().withAssigned(assigned));
            boolean hasOtherCategory = Stream.of(CATEGORY, CATEGORY_UNDER)
                    .anyMatch(option -> !Objects.equals(
                            choices.values().get(option), guessed.values().get(option)));
            return reader.apply(hasOtherCategory ? withIds.withCategories(chosen.categories()) : withIds);
        }
    }

    /**
     * A file whose features have their final ids.
     *
     * @param choices the final options
     * @param notes whole sentences that tell the user why an option differs from the first guess
     * @param problem whole sentences that ask for an option, because the ids may be wrong; they name a stored entity
     */
    public record Settled(WorldFile file, ImportChoices choices, List<String> notes, Optional<String> problem) {}

    /** The ids that an earlier file of the same import uses. {@code bareIds} is null if they are numbered. */
    private record Used(String prefix, @Nullable HashIndex bareIds, Set<String> topCategories, boolean idsMayChange) {}

    private final List<Input> inputs;
    private final StoredPlaces world;
    private final ReadProgress progress;
    private final List<Used> used = new ArrayList<>();

    private ImportIds(List<Input> inputs, StoredPlaces world, ReadProgress progress) {
        this.inputs = inputs;
        this.world = world;
        this.progress = progress;
    }

    /**
     * Settles the ids of all files of one import, and returns the files in the same order. The stored entities are read
     * once, and only if ids or categories are guessed, or with {@code --keep-ids}.
     *
     * @param progress receives the reading progress, and may stop the reading by throwing an exception
     * @throws IOException if a file cannot be read to its end
     * @throws IllegalArgumentException if the user has given one prefix for the numbered ids of several files
     */
    public static List<Settled> settle(List<Input> inputs, StoredEntities stored, ReadProgress progress)
            throws IOException, WorldUnavailableException {
        try (StoredPlaces world = new StoredPlaces(stored)) {
            return new ImportIds(inputs, world, progress).settleAll();
        }
    }

    private List<Settled> settleAll() throws IOException, WorldUnavailableException {
        List<Settled> settled = new ArrayList<>();
        Set<String> numberedPrefixes = new HashSet<>();
        for (Input input : inputs) {
            settled.add(new Settling(input).run());
            IdRule rule = settled.getLast().choices().rules().ids();
            if (rule.numbered() && !numberedPrefixes.add(rule.prefix())) {
                throw new IllegalArgumentException("--number-ids takes one file or layer for each prefix; omit"
                        + " --id-prefix, or give each its own prefix in a manifest");
            }
        }
        return settled;
    }

    /** The decisions for one input. */
    private final class Settling {

        private final Input input;
        private final ImportChoices given;
        private final boolean isPrefixGuessed;
        private final List<String> notes = new ArrayList<>();
        private ImportChoices choices;

        Settling(Input input) {
            this.input = input;
            this.given = input.given();
            this.isPrefixGuessed = !given.hasAny(ID, ID_PREFIX);
            this.choices = input.guessed();
        }

        Settled run() throws IOException, WorldUnavailableException {
            WorldFile guessed = input.reader().apply(input.rules());
            // The ids of OpenStreetMap and GTFS mean the same in every file, and other programs refer to them.
            if ((guessed instanceof GtfsFeed || (choices.hasAny(OSM) && !choices.hasAny(NUMBER_IDS)))
                    && !given.hasAny(KEEP_IDS)) {
                return new Settled(guessed, choices, List.of(), Optional.empty());
            }
            boolean isColumnGuessed = !given.hasAny(ID, NUMBER_IDS) && choices.hasAny(ID);
            KnownIds known = isColumnGuessed && !world.isEmpty() ? world.idsOf(guessed, progress) : KnownIds.NONE;
            choices = IdGuess.corrected(guessed, input.noun(), given, choices, known, progress);
            if (choices.hasAny(NUMBER_IDS) && (isPrefixGuessed || !given.hasAny(NUMBER_IDS))) {
                choices = choices.with(KEEP_IDS, "true");
            }
            FilePlaces file = IdGuess.needsUniqueColumn(given, choices) ? checkColumn() : null;
            if (file == null && needsComparison()) {
                file = readPlaces(_ -> {});
            }
            KeptIds.Result kept = file == null ? KeptIds.Result.NONE : compare(file);
            Optional<String> problem = kept.doubtfulId()
                    .filter(_ -> isPrefixGuessed && !given.hasAny(KEEP_IDS))
                    .map(id -> "The file has the names of stored entities such as " + id + ", but at other positions."
                            + " To move these entities, give --keep-ids. To keep both, give another "
                            + (inputs.size() == 1 ? "--id-prefix." : "--category."));
            return new Settled(input.file(choices, kept.assigned()), choices, List.copyOf(notes), problem);
        }

        /**
         * Adds {@code --keep-ids} if a value of the guessed column repeats or is missing. Returns the places of the file
         * if the same pass could read them for the comparison.
         */
        private @Nullable FilePlaces checkColumn() throws IOException, WorldUnavailableException {
            IdColumnCheck check =
                    new IdColumnCheck(Objects.requireNonNull(choices.values().get(ID)));
            FilePlaces file = null;
            if (needsComparison()) {
                file = readPlaces(check::add);
            } else {
                check.read(input.file(choices, List.of()), progress);
            }
            if (check.failure().isEmpty()) {
                return file;
            }
            notes.add(check.failure().get());
            choices = choices.with(KEEP_IDS, "true");
            return null;
        }

        private boolean needsComparison() throws IOException, WorldUnavailableException {
            boolean needsWorld = isPrefixGuessed || choices.hasAny(KEEP_IDS) || !given.hasCategories();
            boolean isAlone = inputs.size() == 1 || !isPrefixGuessed;
            return separatesRepeats() || (needsWorld && !(isAlone && world.isEmpty()));
        }

        private boolean separatesRepeats() {
            return choices.hasAny(ID) && choices.hasAny(KEEP_IDS) && !choices.hasAny(DUPLICATE_IDS);
        }

        private FilePlaces readPlaces(Consumer<RawFeature> observer) throws IOException {
            return FilePlaces.read(input.file(choices, List.of()), prefix(), separatesRepeats(), observer, progress);
        }

        private KeptIds.Result compare(FilePlaces file) throws IOException, WorldUnavailableException {
            Collection<StoredList> lists =
                    isPrefixGuessed || !given.hasCategories() ? StoredList.all(world, file) : List.of();
            Optional<StoredList> earlier = lists.stream()
                    .filter(list -> list.recognized(input.noun()) > 0 && mayContinue(list, file))
                    .max(Comparator.comparing((StoredList list) -> list.isNamed(input.noun()))
                            .thenComparing(StoredList::hasCategoryOfFile)
                            .thenComparingInt(list -> list.recognized(input.noun())));
            Set<String> topCategories = new HashSet<>(file.topCategories());
            if (earlier.isPresent()) {
                continueList(earlier.get(), topCategories);
            } else if (isPrefixGuessed && !file.idsHavePrefixes()) {
                avoidOtherLists(file, lists);
            }
            HashIndex bareIds = isNumbered() ? null : file.bareIds();
            used.add(new Used(prefix(), bareIds, topCategories, file.idsMayChange()));
            // A moving entity publishes under the id that the file gives it.
            boolean mayNeedOtherIds = isPrefixGuessed
                    && !choices.hasAny(MOVING)
                    && !file.idsHavePrefixes()
                    && (file.idsMayChange()
                            || earlier.filter(list -> !list.hasIdsOfFile()).isPresent()
                            || replaceable(lists, prefix(), /* inCategories= */ false) > 0);
            if (!choices.hasAny(KEEP_IDS) && !mayNeedOtherIds) {
                return KeptIds.Result.NONE;
            }
            KeptIds.Result kept =
                    KeptIds.of(file, choices.rules().ids(), topCategories, Names.nounOfFile(input.fileName()), world);
            if (!kept.assigned().isEmpty() && !choices.hasAny(KEEP_IDS)) {
                choices = choices.with(KEEP_IDS, "true");
                notes.add("Some ids in the file mean other places than they do in the world model, so the stored places"
                        + " keep their ids. To use the ids in the file, give --id-prefix.");
            }
            return kept;
        }

        private boolean mayContinue(StoredList list, FilePlaces file) {
            boolean hasPrefix = list.prefix().equals(prefix());
            boolean isOfOtherInput =
                    !list.isNamed(input.noun()) && inputs.stream().anyMatch(other -> list.isNamed(other.noun()));
            boolean mayChangePrefix = isPrefixGuessed && !file.idsHavePrefixes();
            return (hasPrefix || (mayChangePrefix && (!given.hasCategories() || list.hasCategoryOfFile())))
                    && !isOfOtherInput
                    && !isUsed(list.prefix(), file);
        }

        private void continueList(StoredList list, Set<String> topCategories) {
            ImportChoices before = choices;
            String category = list.category().topLevel();
            if (!given.hasCategories() && choices.hasAny(CATEGORY)) {
                choices = choices.with(CATEGORY, list.category().path());
                topCategories.clear();
                topCategories.add(category);
            } else if (!given.hasAny(CATEGORY_UNDER) && choices.hasAny(CATEGORY_UNDER)) {
                choices = choices.with(CATEGORY_UNDER, category);
                topCategories.clear();
                topCategories.add(category);
            }
            if (isPrefixGuessed) {
                setPrefix(list.prefix().isEmpty() && isNumbered() ? category + "/" : list.prefix());
            }
            if (!choices.equals(before)) {
                notes.add("The file has the same places as the stored entities such as " + list.exampleId()
                        + ", which keep their ids and their category. To import it as another list, give --category"
                        + " and --id-prefix.");
            }
        }

        /** Prefers a prefix under which the file's category has its ids, and else takes the first free prefix. */
        private void avoidOtherLists(FilePlaces file, Collection<StoredList> lists) {
            String kind = IdGuess.kind(choices, input.noun());
            Predicate<String> isFree =
                    prefix -> !isUsed(prefix, file) && replaceable(lists, prefix, /* inCategories= */ false) == 0;
            List<String> prefixes = new ArrayList<>(List.of(prefix(), kind + "/"));
            for (int n = 2; prefixes.stream().noneMatch(isFree); n++) {
                prefixes.add(kind + "-" + n + "/");
            }
            String chosen = prefixes.stream()
                    .filter(prefix -> !isUsed(prefix, file)
                            && replaceable(lists, prefix, /* inCategories= */ true)
                                    > replaceable(lists, prefix, /* inCategories= */ false))
                    .findFirst()
                    .or(() -> prefixes.stream().filter(isFree).findFirst())
                    .orElseThrow();
            if (!isFree.test(prefix()) && !chosen.equals(prefix())) {
                notes.add("Other entities have the same ids, so these get the prefix " + chosen + " (--id-prefix).");
            }
            setPrefix(chosen);
        }

        private int replaceable(Collection<StoredList> lists, String prefix, boolean inCategories) {
            return lists.stream()
                    .filter(list -> list.prefix().equals(prefix))
                    .mapToInt(list -> list.replaceable(isNumbered(), inCategories))
                    .sum();
        }

        /** Returns whether the file would replace other places of an earlier file of this import. */
        private boolean isUsed(String prefix, FilePlaces file) {
            return used.stream().filter(other -> other.prefix().equals(prefix)).anyMatch(other -> {
                HashIndex ids = other.bareIds();
                boolean areOtherPlaces = (other.idsMayChange() && file.idsMayChange())
                        || Collections.disjoint(other.topCategories(), file.topCategories());
                return ids == null || isNumbered() || (areOtherPlaces && ids.intersects(file.bareIds()));
            });
        }

        private boolean isNumbered() {
            return choices.hasAny(NUMBER_IDS);
        }

        private String prefix() {
            return choices.values().getOrDefault(ID_PREFIX, "");
        }

        private void setPrefix(String prefix) {
            choices = prefix.equals(prefix()) ? choices : choices.with(ID_PREFIX, prefix);
        }
    }
}
