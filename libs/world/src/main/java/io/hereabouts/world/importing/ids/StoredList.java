package io.hereabouts.world.importing.ids;

import io.hereabouts.model.entity.Category;
import io.hereabouts.table.Names;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.ids.StoredPlaces.Stored;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The stored entities that have one id prefix, or that have no prefix and one top-level category, with counts of what
 * they have in common with a file. Such a list is usually the result of one earlier import. Not thread-safe.
 */
final class StoredList {

    /** The most rows that are searched for without their ids. The counts of a larger file are extrapolated. */
    private static final int MAX_SAMPLED_ROWS = 20_000;

    /** The endings with which people name another version of a file, as in {@code gardens-v2-final}. */
    private static final Pattern VERSION = Pattern.compile(
            "(-(v-?\\d+|fix|fixed|corrected|updated?|edited|revised|final"
                    + "|draft|clean|cleaned|new|old|latest|copy|korrigiert|korr|aktuell|neu|alt|kopie|copie|copia)-?\\d*)+$");

    private static final List<Likeness> LIKENESSES = List.of(Likeness.values());

    private final FilePlaces file;
    private final int step;
    private final Map<Category, Integer> categories = new TreeMap<>();
    private final BitSet sameSamples = new BitSet(0);
    private final BitSet similarSamples = new BitSet(0);
    private String prefix;
    private String example;
    private int size;
    private long columns;
    private int inFileCategories;
    private int collisions;
    private int collisionsInFileCategories;
    private int sameWithSameId;
    private int similarWithSameId;
    private boolean hasOwnIds;

    private StoredList(FilePlaces file, int step, Stored first) {
        this.file = file;
        this.step = step;
        this.prefix = first.prefix();
        this.example = first.id();
    }

    /** Groups all stored entities into lists, and compares each list with the file. */
    static Collection<StoredList> all(StoredPlaces world, FilePlaces file)
            throws IOException, WorldUnavailableException {
        int step = 1 + file.places().size() / MAX_SAMPLED_ROWS;
        HashIndex samples = new HashIndex();
        for (int row = 0; row < file.places().size(); row += step) {
            for (Likeness likeness : LIKENESSES) {
                samples.put(likeness.key(file.places().get(row)), row / step);
            }
        }
        Map<String, StoredList> lists = new HashMap<>();
        world.scan(stored -> {
            String prefix = stored.prefix();
            String key = prefix.isEmpty() ? stored.categories().first().topLevel() : prefix;
            lists.computeIfAbsent(key, _ -> new StoredList(file, step, stored)).add(stored, samples);
        });
        return new TreeMap<>(lists).values();
    }

    private void add(Stored stored, HashIndex samples) {
        size++;
        columns |= stored.place().columns();
        categories.merge(stored.categories().first(), 1, Integer::sum);
        boolean isInFileCategories = stored.isIn(file.topCategories());
        inFileCategories += isInFileCategories ? 1 : 0;
        int start = 0;
        int row = file.rowOf(stored.id());
        while (row < 0 && stored.id().indexOf('/', start) >= 0) {
            start = stored.id().indexOf('/', start) + 1;
            row = file.rowOf(stored.id().substring(start));
        }
        if (row < 0) {
            row = file.rowOfOtherSpelling(stored.id().substring(start));
            hasOwnIds |= row >= 0 || KeptIds.isCode(stored.id().substring(start));
        }
        if (row >= 0) {
            prefix = stored.id().substring(0, start);
            example = collisions++ == 0 ? stored.id() : example;
            collisionsInFileCategories += isInFileCategories ? 1 : 0;
            Place place = file.places().get(row);
            sameWithSameId += isSame(row, stored) ? 1 : 0;
            similarWithSameId += place.isSameAs(stored.place()) || place.resembles(stored.place()) ? 1 : 0;
        }
        for (Likeness likeness : LIKENESSES) {
            int sample = samples.get(likeness.key(stored.place()));
            if (sample >= 0) {
                similarSamples.set(sample);
                if (isSame(sample * step, stored)) {
                    sameSamples.set(sample);
                }
                break;
            }
        }
    }

    private boolean isSame(int row, Stored stored) {
        return file.places().get(row).isSameAs(stored.place()) && file.confirms(row, stored.place());
    }

    /** Returns the prefix that turns the file's ids into those of this list. */
    String prefix() {
        return prefix;
    }

    String exampleId() {
        return example;
    }

    /** Returns the most frequent category. */
    Category category() {
        return Collections.max(categories.entrySet(), Map.Entry.comparingByValue())
                .getKey();
    }

    boolean hasCategoryOfFile() {
        return 2 * inFileCategories > size;
    }

    /** Returns whether the list has the name that an import of a file with this noun would give it. */
    boolean isNamed(String noun) {
        return prefix.equals(noun + "/") || category().topLevel().equals(noun);
    }

    /** Returns whether the list is named after a file with this noun, or after another version of that file. */
    boolean isNamedLike(String noun) {
        String stem = stem(noun);
        return stem.equals(stem(category().topLevel())) || (!prefix.isEmpty() && stem.equals(stem(prefix)));
    }

    /** Returns a noun, a category or a prefix without the endings that name a version. */
    static String stem(String noun) {
        String name = noun.replaceFirst("/$", "").replaceFirst("^(copy-of|kopie-von)-", "");
        return Names.nounOfFile(VERSION.matcher(name).replaceFirst(""));
    }

    /**
     * Returns the number of the file's places that the list has, or 0 if the file is not a version of the list. The
     * less the names of the file and of the list suggest that, the more the places must agree.
     */
    int recognized(String noun) {
        int same = Math.max(sameWithSameId, sameSamples.cardinality() * step);
        int similar = Math.max(similarWithSameId, similarSamples.cardinality() * step);
        if (similar == 0) {
            return 0;
        }
        int rows = file.places().size();
        int half = Math.min(size, rows) / 2;
        boolean isNamedLike = isNamedLike(noun);
        if ((isNamedLike || hasCategoryOfFile()) && same > 0 && 2 * same >= similar && similar > half) {
            return similar;
        }
        if (!file.idsMayChange()) {
            // Two kinds of devices at the same sites differ in nothing but their ids.
            same = sameWithSameId;
            similar = similarWithSameId;
        }
        long union = columns | file.columns();
        boolean hasSameColumns = union == columns || union == file.columns();
        boolean isVersion = isNamedLike
                ? similar > half || (same > 0 && similar == half)
                : hasSameColumns && 2 * same >= similar && 4L * similar > (long) size + rows;
        return isVersion ? similar : 0;
    }

    /** Returns whether the file has most places under their stored ids, and no id is generated or spelled otherwise. */
    boolean hasIdsOfFile() {
        return !hasOwnIds && 2 * collisions > similarSamples.cardinality() * step;
    }

    /**
     * Counts the entities that an import with this list's prefix could replace.
     *
     * @param isNumbered true counts all entities, because any number may be assigned
     * @param inCategories true counts the entities in the file's categories, and false counts the others
     */
    int replaceable(boolean isNumbered, boolean inCategories) {
        int inside = isNumbered ? inFileCategories : collisionsInFileCategories;
        return inCategories ? inside : (isNumbered ? size : collisions) - inside;
    }
}
