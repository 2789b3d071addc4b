package io.hereabouts.system;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import com.google.common.collect.TreeMultimap;
import io.hereabouts.system.TownFeed.Item;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The reference model of what Hereabouts knows about the items of a {@link TownFeed}. It follows the answers of the
 * feed, and knows nothing of publications or refreshes. It uses no code of the product. All times are in seconds since
 * 1970.
 */
final class TownFeedModel {

    private record Version(Item item, long arrival) {}

    private final boolean hasOwnTimes;
    private final Map<String, Item> shown = new TreeMap<>();
    private final Map<String, Item> lastListed = new HashMap<>();

    /** The versions of each item, in the order in which they were listed. */
    private final ListMultimap<String, Version> versions = ArrayListMultimap.create();

    private final TreeMultimap<String, Long> removals = TreeMultimap.create();
    private final Multiset<String> raisedAlarms = HashMultiset.create();

    /** The items that the last answer has lacked, but has not removed. */
    private Set<String> missing = Set.of();

    TownFeedModel(boolean hasOwnTimes) {
        this.hasOwnTimes = hasOwnTimes;
    }

    void add(TownFeed.Answer answer, long now) {
        Map<String, Item> listed = new TreeMap<>();
        answer.pages().forEach(page -> page.forEach(item -> listed.put(item.entity(), item)));
        Set<String> lacked = Sets.difference(shown.keySet(), listed.keySet()).immutableCopy();
        Set<String> newlyLacked = Sets.difference(lacked, missing).immutableCopy();
        int stillListed = shown.size() - lacked.size();
        boolean areReplaced = 2 * (listed.size() - stillListed) > newlyLacked.size();
        boolean isDoubtful = answer.pages().size() > 1
                ? stillListed > 0 || !areReplaced
                : newlyLacked.size() > stillListed && !areReplaced;
        missing = isDoubtful ? newlyLacked : Set.of();
        for (String entity : Sets.difference(lacked, missing)) {
            shown.remove(entity);
            removals.put(entity, now);
        }
        listed.values().forEach(item -> add(item, now));
    }

    private void add(Item listed, long now) {
        Item before = shown.get(listed.entity());
        boolean isRepeated = listed.equals(lastListed.put(listed.entity(), listed));
        // An older version counts when the feed repeats it, and then has the time of the version that it corrects.
        boolean corrects = hasOwnTimes && isRepeated && before != null && listed.time() < before.time();
        Item item = corrects && before != null
                ? new Item(listed.entity(), before.time(), listed.lon(), listed.fields())
                : listed;
        if (!isRepeated || before == null || (corrects && !item.equals(before))) {
            versions.put(item.entity(), new Version(item, now));
        }
        if (before == null || !hasOwnTimes || item.time() >= before.time()) {
            shown.put(item.entity(), item);
            if (isLoaded(item) && (before == null || !isLoaded(before))) {
                raisedAlarms.add(item.entity());
            }
        }
    }

    /** Returns the items that the state has now, by their entity. */
    Map<String, Item> shown() {
        return new TreeMap<>(shown);
    }

    /** Returns the entities of all items that were ever listed. */
    Set<String> entities() {
        return versions.keySet();
    }

    static boolean isLoaded(Item item) {
        return item.fields().getOrDefault("load", 0) > Town.THRESHOLD;
    }

    /** Returns how often an item has become {@linkplain #isLoaded loaded}. */
    int raisedAlarms(String entity) {
        return raisedAlarms.count(entity);
    }

    /**
     * Returns the version of an item that holds at a time, going by the item's own times. A version that is dated
     * before the last removal holds only if the feed has listed it since.
     */
    Optional<Item> versionAt(String entity, long time) {
        Long removal = removals.get(entity).floor(time);
        return versions.get(entity).stream()
                .filter(each -> removal == null
                        || each.item.time() > removal
                        || (each.arrival > removal && each.arrival <= time))
                .map(Version::item)
                .filter(each -> each.time() <= time)
                .reduce((earlier, later) -> later.time() >= earlier.time() ? later : earlier);
    }
}
