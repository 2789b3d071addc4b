package io.hereabouts.world.importing.ids;

import static io.hereabouts.world.importing.ids.HashIndex.ABSENT;
import static io.hereabouts.world.importing.ids.HashIndex.combine;
import static io.hereabouts.world.importing.ids.HashIndex.hash;

import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.IdRule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives each feature of a file the id of the stored entity that is the same place. A new place gets its id from the
 * file only if that id cannot have meant another place. Otherwise it gets a code that is derived from the place, because
 * the next free number may belong to a deleted entity that a rule still names. Not thread-safe.
 */
final class KeptIds {

    private static final int CODE_LENGTH = 8;
    private static final Pattern CODE = Pattern.compile("(?=\\d*[a-z])[0-9a-z]{" + CODE_LENGTH + "}");

    /**
     * @param assigned the ids that differ from those of the rule, in the form of {@link IdRule#assigned}; empty if none
     *     differs
     * @param doubtfulId one of the kept ids, if the file may just as well have other places of the same names
     */
    record Result(List<@Nullable String> assigned, Optional<String> doubtfulId) {

        static final Result NONE = new Result(List.of(), Optional.empty());
    }

    /** @param row the row to which the file gives the entity's id, or {@link HashIndex#ABSENT} */
    private record Candidate(String id, Place place, int row, boolean isSpelledOtherwise) {

        /** Tells a stored entity that its row describes exactly. Most entities are such, so it keeps no id. */
        boolean isUnchanged() {
            return id.isEmpty();
        }
    }

    private final FilePlaces file;
    private final IdRule rule;
    private final List<Candidate> candidates = new ArrayList<>();
    private final HashIndex takenIds = new HashIndex();
    private final BitSet rowsWithTakenId = new BitSet();
    private boolean isPrefixInUse;

    private KeptIds(FilePlaces file, IdRule rule) {
        this.file = file;
        this.rule = rule;
    }

    /** Returns whether an id without its prefix has the form of a generated id. */
    static boolean isCode(String bareId) {
        return bareId.length() == CODE_LENGTH && CODE.matcher(bareId).matches();
    }

    /**
     * @param topCategories the first levels of the categories that the import assigns
     * @param fileNoun the noun in the name of the file, and not in that of a layer, which many files may have
     */
    static Result of(FilePlaces file, IdRule rule, Set<String> topCategories, String fileNoun, StoredPlaces world)
            throws IOException, WorldUnavailableException {
        KeptIds ids = new KeptIds(file, rule);
        world.scan(stored -> ids.add(stored, stored.isIn(topCategories)));
        // Places that cannot be told apart are paired in the order in which they were numbered.
        ids.candidates.sort(
                Comparator.comparingInt((Candidate each) -> each.id().length()).thenComparing(Candidate::id));
        return ids.assign(Stream.concat(topCategories.stream(), rule.prefixes().stream())
                .map(StoredList::stem)
                .anyMatch(StoredList.stem(fileNoun)::equals));
    }

    private void add(StoredPlaces.Stored stored, boolean isInCategories) {
        boolean hasPrefix = stored.id().startsWith(rule.prefix());
        int row = hasPrefix ? file.rowOf(stored.id().substring(rule.prefix().length())) : ABSENT;
        if (hasPrefix) {
            takenIds.put(hash(stored.id()), 0);
            isPrefixInUse |= isInCategories || row != ABSENT || !rule.prefix().isEmpty();
        }
        boolean isSpelledOtherwise = row == ABSENT;
        if (row != ABSENT) {
            rowsWithTakenId.set(row);
        } else if (hasPrefix && isInCategories) {
            row = file.rowOfOtherSpelling(stored.id().substring(rule.prefix().length()));
        }
        // An earlier import may have guessed a column whose ids have no prefix.
        boolean isOfList = isInCategories
                && (stored.prefix().isEmpty() || (hasPrefix && !rule.prefix().isEmpty()));
        Place inFile = isSpelledOtherwise || file.isInvalid(row)
                ? Place.UNKNOWN
                : file.places().get(row);
        if (inFile.hasPosition() && inFile.description() != 0 && inFile.equals(stored.place())) {
            candidates.add(new Candidate("", inFile, row, false));
        } else if (isOfList
                || (row != ABSENT && (isInCategories || file.places().get(row).resembles(stored.place())))) {
            candidates.add(new Candidate(stored.id(), stored.place(), row, isSpelledOtherwise));
        } else if (hasPrefix && !rule.prefix().isEmpty()) {
            // The place may have changed its category, but its id alone says nothing.
            candidates.add(new Candidate(stored.id(), stored.place(), ABSENT, false));
        }
    }

    /** @param isNamedAfterFile whether the name of the file suggests that it is the source of the candidates */
    private Result assign(boolean isNamedAfterFile) {
        List<Place> stored = candidates.stream().map(Candidate::place).toList();
        int[] partners = PlaceMatch.of(file.places(), stored, partnersById(Candidate::isUnchanged));
        Optional<String> doubtfulId = Optional.empty();
        int[] pairs = Arrays.stream(partners).filter(each -> each != ABSENT).toArray();
        if (pairs.length > 0 && file.idsMayChange() && haveAllMoved(partners)) {
            // Either the coordinates were corrected, or this is another map that also has a place named "East".
            boolean areMost = 2 * pairs.length > Math.min(partners.length, stored.size());
            if (areMost != isNamedAfterFile) {
                doubtfulId = Optional.of(candidates.get(pairs[0]).id());
            } else if (!areMost) {
                Arrays.fill(partners, ABSENT);
            }
        }
        boolean trustsIds = !rule.numbered()
                && (isNamedAfterFile || !file.idsAreNames())
                && !(file.idsAreRowNumbers() ? contradictsIds(partners) : hasOtherIds(partners));
        if (trustsIds) {
            partners = PlaceMatch.of(
                    file.places(), stored, partnersById(each -> each.isUnchanged() || !file.sharesId(each.row())));
        }
        boolean hasUnpaired =
                Arrays.stream(partners).filter(each -> each != ABSENT).count() < stored.size();
        @Nullable String[] assigned = new String[partners.length];
        for (int row = 0; row < partners.length; row++) {
            if (partners[row] != ABSENT) {
                Candidate partner = candidates.get(partners[row]);
                if (partner.row() != row || partner.isSpelledOtherwise()) {
                    assigned[row] = partner.id();
                }
            } else if (file.lacksId(row)
                    || ((trustsIds || !file.idsAreRowNumbers()) ? rowsWithTakenId.get(row) : isPrefixInUse)) {
                // A refused feature has no position, so it may be any of the remaining entities.
                assigned[row] = file.isInvalid(row) && hasUnpaired
                        ? ""
                        : newId(file.places().get(row));
            }
        }
        for (int row = partners.length - 1; row >= 0; row--) {
            if (file.laterTwin(row) != ABSENT) {
                assigned[row] = assigned[file.laterTwin(row)];
            }
        }
        boolean differs = Arrays.stream(assigned).anyMatch(Objects::nonNull);
        return new Result(differs ? Arrays.asList(assigned) : List.of(), doubtfulId);
    }

    /** Returns whether no pair has more in common than a name, or than properties that say little. */
    private boolean haveAllMoved(int[] partners) {
        return IntStream.range(0, partners.length)
                .filter(row -> partners[row] != ABSENT)
                .noneMatch(
                        row -> file.confirms(row, candidates.get(partners[row]).place()));
    }

    private int[] partnersById(Predicate<Candidate> isTrusted) {
        int[] partners = new int[file.places().size()];
        Arrays.fill(partners, ABSENT);
        for (int i = 0; i < candidates.size(); i++) {
            Candidate candidate = candidates.get(i);
            int row = candidate.row();
            if (row != ABSENT && partners[row] == ABSENT && isTrusted.test(candidate)) {
                partners[row] = i;
            }
        }
        return partners;
    }

    /** Returns whether most of the recognized places are stored with other ids than they have in the file. */
    private boolean hasOtherIds(int[] partners) {
        return IntStream.range(0, partners.length)
                        .filter(row -> partners[row] != ABSENT)
                        .map(row -> candidates.get(partners[row]).row() == row ? -1 : 1)
                        .sum()
                > 0;
    }

    /** Returns whether the ids 1, 2, 3 and so on have been shifted since the last import, or are of another list. */
    private boolean contradictsIds(int[] partners) {
        List<Place> rows = file.places();
        boolean isShifted = IntStream.range(0, partners.length)
                .filter(row ->
                        partners[row] != ABSENT && candidates.get(partners[row]).row() != row)
                // Two sensors of which nothing else is known may really have exchanged their positions.
                .filter(row -> rows.get(row).description() != 0 || rows.size() != candidates.size())
                .anyMatch(row ->
                        rows.get(row).isSameAs(candidates.get(partners[row]).place()));
        boolean isOtherList = rows.size() > 1
                && Arrays.stream(partners).allMatch(partner -> partner == ABSENT)
                && rows.stream().allMatch(place -> place.name() != 0)
                && candidates.stream().allMatch(each -> each.place().name() != 0)
                && !candidates.isEmpty();
        return isShifted || isOtherList;
    }

    private String newId(Place place) {
        long code = combine(place.geometry(), place.description());
        // Adding the number of ids keeps the search short if a file has many places that are all alike.
        for (long attempt = takenIds.size(); ; attempt++) {
            String digits = "0".repeat(CODE_LENGTH) + Long.toUnsignedString(code, Character.MAX_RADIX);
            String id = rule.prefix() + digits.substring(digits.length() - CODE_LENGTH);
            if (takenIds.put(hash(id), 0) == ABSENT) {
                return id;
            }
            code = combine(code, attempt);
        }
    }
}
