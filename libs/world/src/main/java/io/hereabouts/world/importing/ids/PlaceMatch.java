package io.hereabouts.world.importing.ids;

import static io.hereabouts.world.importing.ids.HashIndex.ABSENT;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Pairs the features of a file with stored entities, one to one, by each {@link Likeness} in turn. Where several
 * candidates are equally likely, none is paired. Takes linear time. Not thread-safe.
 */
final class PlaceMatch {

    private final List<Place> rows;
    private final List<Place> stored;
    private final int[] storedOfRow;
    private final BitSet paired = new BitSet();

    private PlaceMatch(List<Place> rows, List<Place> stored) {
        this.rows = rows;
        this.stored = stored;
        this.storedOfRow = new int[rows.size()];
        Arrays.fill(storedOfRow, ABSENT);
    }

    /**
     * Returns the position in {@code stored} of the partner of each row, or {@link HashIndex#ABSENT}.
     *
     * @param known the pairs that are already certain, in the same form
     */
    static int[] of(List<Place> rows, List<Place> stored, int[] known) {
        PlaceMatch match = new PlaceMatch(rows, stored);
        for (int row = 0; row < known.length; row++) {
            match.pair(row, known[row]);
        }
        for (Likeness likeness : Likeness.values()) {
            if (match.paired.cardinality() == Math.min(rows.size(), stored.size())) {
                break;
            } else if (likeness.allowsTwins()) {
                match.pairInOrder(likeness);
            } else {
                match.pairIfUnique(likeness);
            }
        }
        match.dropCoincidences(known);
        return match.storedOfRow;
    }

    private void pair(int row, int partner) {
        if (partner >= 0 && storedOfRow[row] == ABSENT && !paired.get(partner)) {
            storedOfRow[row] = partner;
            paired.set(partner);
        }
    }

    private void pairInOrder(Likeness likeness) {
        HashIndex first = new HashIndex();
        int[] next = new int[stored.size()];
        for (int i = stored.size() - 1; i >= 0; i--) {
            if (!paired.get(i)) {
                next[i] = first.put(likeness.key(stored.get(i)), i);
            }
        }
        for (int row = 0; row < rows.size(); row++) {
            long key = storedOfRow[row] == ABSENT ? likeness.key(rows.get(row)) : 0;
            int partner = first.get(key);
            if (partner != ABSENT) {
                pair(row, partner);
                first.put(key, next[partner]);
            }
        }
    }

    /** A name identifies a place at any distance only if no other place has it, not even one that is paired. */
    private void pairIfUnique(Likeness likeness) {
        HashIndex candidates = new HashIndex();
        for (int i = 0; i < stored.size(); i++) {
            if (likeness.ignoresPosition() || !paired.get(i)) {
                candidates.add(likeness.key(stored.get(i)), i);
            }
        }
        HashIndex seekers = new HashIndex();
        for (int row = 0; row < rows.size(); row++) {
            if (likeness.ignoresPosition() || storedOfRow[row] == ABSENT) {
                seekers.add(likeness.key(rows.get(row)), row);
            }
        }
        for (int row = 0; row < rows.size(); row++) {
            long key = storedOfRow[row] == ABSENT ? likeness.key(rows.get(row)) : 0;
            if (seekers.get(key) == row) {
                pair(row, candidates.get(key));
            }
        }
    }

    /**
     * Keeps only the sure pairs if the file has little else in common with the stored entities. A bin at the position
     * of a bus stop is then another place, and not the bus stop with a new name.
     */
    private void dropCoincidences(int[] known) {
        BitSet doubtful = new BitSet();
        boolean hasCommonDescription = false;
        for (int row = 0; row < rows.size(); row++) {
            if (storedOfRow[row] != ABSENT) {
                Place partner = stored.get(storedOfRow[row]);
                boolean isKnown = known[row] != ABSENT;
                doubtful.set(row, !isKnown && !rows.get(row).isSameAs(partner));
                hasCommonDescription |= isKnown || rows.get(row).isDescribedLike(partner);
            }
        }
        double share = (double) paired.cardinality() / Math.min(rows.size(), stored.size());
        if (hasCommonDescription ? share < 0.5 : share <= 0.75) {
            doubtful.stream().forEach(row -> storedOfRow[row] = ABSENT);
        }
    }
}
