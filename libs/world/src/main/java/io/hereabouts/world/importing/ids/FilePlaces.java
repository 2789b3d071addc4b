package io.hereabouts.world.importing.ids;

import static io.hereabouts.world.importing.ids.HashIndex.hash;

import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.locationtech.jts.geom.Geometry;

/**
 * The fingerprints and the ids of all features of a file, in about 80 bytes for each feature. A <i>row</i> is the
 * position of a feature, counted from 0. A <i>bare id</i> is an id without the prefix of the import.
 */
final class FilePlaces {

    private final List<Place> places = new ArrayList<>();
    private final BitSet invalid = new BitSet();
    private final BitSet sharingId = new BitSet();
    private final BitSet withoutId = new BitSet();
    private final Map<Integer, Integer> laterTwins = new HashMap<>();
    private final boolean separatesRepeats;
    private final HashIndex rowsByBareId = new HashIndex();
    private final Set<String> topCategories = new HashSet<>();
    private long columns;
    private boolean countsFrom0 = true;
    private boolean countsFrom1 = true;
    private boolean idsAreNames = true;
    private int idsWithSlash;
    private int withPosition;

    private FilePlaces(boolean separatesRepeats) {
        this.separatesRepeats = separatesRepeats;
    }

    /**
     * @param prefix the prefix that the file's rules put before each id
     * @param separatesRepeats whether a place needs an id of its own if its id is missing, or is also that of another
     *     place in the file
     * @param observer also receives each feature
     */
    static FilePlaces read(
            WorldFile file,
            String prefix,
            boolean separatesRepeats,
            Consumer<RawFeature> observer,
            ReadProgress progress)
            throws IOException {
        FilePlaces all = new FilePlaces(separatesRepeats);
        int end = 0;
        try (FeatureReader reader = file.open(progress)) {
            for (RawFeature raw = reader.nextRaw(); raw != null; raw = reader.nextRaw()) {
                progress.featureEnded();
                observer.accept(raw);
                Feature feature = reader.toFeature(raw);
                all.add(raw, feature, prefix);
                end = feature instanceof Feature.Skipped ? end : all.places.size();
                progress.featuresHeld(all.places.size());
            }
        }
        // The units, notes and totals of a table come last, and must not count as places without a name.
        all.places.subList(end, all.places.size()).clear();
        return all;
    }

    private void add(RawFeature raw, Feature feature, String prefix) {
        switch (feature) {
            case Feature.Entity read -> {
                Place place = Place.of(read.entity());
                String id = read.entity().id().value().substring(prefix.length());
                countsFrom0 = countsFrom0 && id.equals(Integer.toString(places.size()));
                countsFrom1 = countsFrom1 && id.equals(Integer.toString(places.size() + 1));
                idsAreNames = idsAreNames
                        && read.entity().properties().displayName().orElse("").equals(id);
                idsWithSlash += id.contains("/") ? 1 : 0;
                read.entity().categories().forEach(category -> topCategories.add(category.topLevel()));
                columns |= place.columns();
                withPosition += place.hasPosition() ? 1 : 0;
                int earlier = rowsByBareId.put(hash(id), places.size());
                if (separatesRepeats && earlier != HashIndex.ABSENT && !invalid.get(earlier)) {
                    separate(earlier, place);
                }
                places.add(place);
            }
            case Feature.Bad bad -> {
                String id = bad.id();
                Geometry geometry = raw.geometry();
                EntityProperties properties = EntityProperties.withSpacesForControls(raw.properties());
                if (separatesRepeats && id == null && geometry != null) {
                    withoutId.set(places.size());
                    places.add(Place.of(geometry, properties));
                    return;
                }
                // The stored entity of a refused feature is recognized too, so that it does not count as missing.
                invalid.set(places.size());
                long bareId = id == null ? 0 : hash(id.substring(prefix.length()));
                if (!rowsByBareId.contains(bareId)) {
                    rowsByBareId.put(bareId, places.size());
                }
                places.add(Place.of(PhysicalEntity.NO_GEOMETRY, properties));
            }
            case Feature.Skipped _ -> places.add(Place.UNKNOWN);
        }
    }

    /** Records that the next row, which has this place, repeats the id of an earlier row. */
    private void separate(int earlier, Place place) {
        int row = places.size();
        if (place.isSameAs(places.get(earlier))) {
            laterTwins.put(earlier, row);
            places.set(earlier, Place.UNKNOWN);
            sharingId.set(row, sharingId.get(earlier));
        } else {
            withoutId.set(earlier);
            sharingId.set(row);
        }
    }

    List<Place> places() {
        return places;
    }

    boolean isInvalid(int row) {
        return invalid.get(row);
    }

    /**
     * Returns whether a row lies at a stored place, or has all its details. Two unknown positions are no such evidence,
     * unless most rows of the file have no position, as in a list of vehicles.
     */
    boolean confirms(int row, Place stored) {
        Place place = places.get(row);
        boolean isComparable = !isInvalid(row) && (place.hasPosition() || 2 * withPosition < places.size());
        return (isComparable && place.isNear(stored)) || place.hasDetailsOf(stored);
    }

    /** Returns whether a row needs a new id, because it has none or a later row gives its id to another place. */
    boolean lacksId(int row) {
        return withoutId.get(row);
    }

    /** Returns whether an earlier row gives the id of a row to another place. */
    boolean sharesId(int row) {
        return sharingId.get(row);
    }

    /** Returns a later row that has the same id and the same place, or {@link HashIndex#ABSENT}. */
    int laterTwin(int row) {
        return laterTwins.getOrDefault(row, HashIndex.ABSENT);
    }

    boolean idsAreNames() {
        return idsAreNames;
    }

    /** Returns the last valid row with a bare id, or else a refused row, or {@link HashIndex#ABSENT}. */
    int rowOf(String bareId) {
        return rowsByBareId.get(hash(bareId));
    }

    /** Returns the row of an id such as {@code 3.0} or {@code " G1 "}, which version 4.2.0 stored as it was written. */
    int rowOfOtherSpelling(String bareId) {
        String canonical = IdRule.respelled(bareId, List.of());
        return canonical.equals(bareId) ? HashIndex.ABSENT : rowOf(canonical);
    }

    HashIndex bareIds() {
        return rowsByBareId;
    }

    /** Returns the first level of each category that occurs. */
    Set<String> topCategories() {
        return topCategories;
    }

    /** Returns the union of {@link Place#columns}. */
    long columns() {
        return columns;
    }

    /** Returns whether the ids only count the rows, so that they may shift when the file is edited. */
    boolean idsAreRowNumbers() {
        return countsFrom0 || countsFrom1;
    }

    /** Returns whether a correction of the file may change the id of a place, because it is a row number or a name. */
    boolean idsMayChange() {
        return idsAreRowNumbers() || idsAreNames;
    }

    /** Returns whether many ids bring their own prefix, as {@code way/12} and the ids of an exported world model do. */
    boolean idsHavePrefixes() {
        return 10L * idsWithSlash > places.size() && !idsAreNames;
    }
}
