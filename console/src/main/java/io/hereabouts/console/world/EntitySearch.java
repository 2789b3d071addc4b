package io.hereabouts.console.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds entities by the words in their ids, display names, categories and property values. Case and diacritics do not
 * matter: {@code neukolln} and {@code NEUKOELLN} both find "Neukölln". The texts are folded once, and a search scans
 * them in O(n). Immutable.
 */
public final class EntitySearch {

    /** Letters that Unicode does not decompose into a base letter and a mark. */
    private static final Map<Character, String> PLAIN = Map.of(
            'ß', "ss", 'æ', "ae", 'œ', "oe", 'ø', "o", 'ł', "l", 'đ', "d", 'ð', "d", 'þ', "th", 'ı', "i", 'ς', "σ");

    /** How well an entity matches, the best first. */
    private enum Rank {
        EQUAL_ID,
        EQUAL_NAME,
        START_OF_WORDS,
        PART_OF_NAME,
        OTHER_TEXT,
        NONE
    }

    /**
     * @param names the folded id and display name, each between two line breaks
     * @param others the folded categories and property values
     */
    private record Entry(PhysicalEntity entity, String names, String others) {

        static Entry of(PhysicalEntity entity) {
            String name = entity.properties().displayName().orElse("");
            String names = Stream.of(entity.id().value(), name, withoutUmlauts(name))
                    .distinct()
                    .collect(Collectors.joining("\n", "\n", "\n"));
            String others = Stream.concat(
                            entity.categories().stream().map(Category::path),
                            entity.properties().values().values().stream().filter(value -> !value.equals(name)))
                    .collect(Collectors.joining("\n"));
            return new Entry(entity, fold(names), fold(others));
        }
    }

    /** A text that is searched for. Each of its words has to be somewhere in an entity. */
    private static final class Query {

        private final String text;
        private final List<String> words;
        private final String whole;

        Query(String text) {
            this.text = text;
            String folded = fold(text).strip();
            // the longest word rules out the most entities
            this.words = Stream.of(folded.split("\\s+", -1))
                    .distinct()
                    .sorted(Comparator.comparingInt(String::length).reversed())
                    .toList();
            this.whole = "\n" + folded + "\n";
        }

        Rank rank(Entry entry) {
            boolean inNames = true;
            for (String word : words) {
                if (!entry.names().contains(word)) {
                    if (!entry.others().contains(word)) {
                        return Rank.NONE;
                    }
                    inNames = false;
                }
            }
            if (!inNames) {
                return Rank.OTHER_TEXT;
            }
            if (entry.names().contains(whole)) {
                return entry.entity().id().value().equals(text) ? Rank.EQUAL_ID : Rank.EQUAL_NAME;
            }
            return words.stream().allMatch(word -> hasWordStartingWith(entry.names(), word))
                    ? Rank.START_OF_WORDS
                    : Rank.PART_OF_NAME;
        }

        private static boolean hasWordStartingWith(String text, String start) {
            for (int at = text.indexOf(start, 1); at >= 0; at = text.indexOf(start, at + 1)) {
                if (!Character.isLetterOrDigit(text.charAt(at - 1))) {
                    return true;
                }
            }
            return false;
        }
    }

    private final List<Entry> entries;

    /** @param entities in the order in which equally good matches are returned */
    EntitySearch(Collection<PhysicalEntity> entities) {
        // A district comes before the station that is named after it.
        SortedMap<Integer, List<Entry>> byDimension = new TreeMap<>(Comparator.reverseOrder());
        entities.forEach(entity -> byDimension
                .computeIfAbsent(entity.geometry().getDimension(), unused -> new ArrayList<>())
                .add(Entry.of(entity)));
        this.entries = byDimension.values().stream().flatMap(List::stream).toList();
    }

    /** The entities that have every word of the text, the best {@link Rank} first, and then areas, lines and points. */
    List<PhysicalEntity> find(String text) {
        Query query = new Query(text);
        SortedMap<Rank, List<PhysicalEntity>> byRank = new TreeMap<>();
        for (Entry entry : entries) {
            Rank rank = query.rank(entry);
            if (rank != Rank.NONE) {
                byRank.computeIfAbsent(rank, unused -> new ArrayList<>()).add(entry.entity());
            }
        }
        return byRank.values().stream().flatMap(List::stream).toList();
    }

    /** Returns a test whether a text has every word of the search, by the same rules. An empty search accepts all. */
    public static Predicate<String> matcher(String search) {
        if (search.isBlank()) {
            return text -> true;
        }
        List<String> words = new Query(search).words;
        return text -> {
            boolean isAscii = text.chars().allMatch(letter -> letter < 0x80);
            String folded = isAscii ? text.toLowerCase(Locale.ROOT) : fold(text + "\n" + withoutUmlauts(text));
            return words.stream().allMatch(folded::contains);
        };
    }

    /** Tells why an entity was found: a property, as {@code key=value}, with a word that id and name lack. */
    static Optional<String> matchingProperty(PhysicalEntity entity, String text) {
        String names = Entry.of(entity).names();
        List<String> missing = new Query(text)
                .words.stream().filter(word -> !names.contains(word)).toList();
        return entity.properties().sorted().entrySet().stream()
                .filter(property -> missing.stream().anyMatch(fold(property.getValue())::contains))
                .findFirst()
                .map(property -> property.getKey() + "=" + property.getValue());
    }

    /** The German spelling for keyboards without umlauts. */
    private static String withoutUmlauts(String text) {
        return text.toLowerCase(Locale.ROOT)
                .replace("ä", "ae")
                .replace("ö", "oe")
                .replace("ü", "ue");
    }

    /** The text in lower case and without diacritics. */
    private static String fold(String text) {
        String decomposed = Normalizer.normalize(text, Normalizer.Form.NFKD).toLowerCase(Locale.ROOT);
        StringBuilder folded = new StringBuilder(decomposed.length());
        for (int i = 0; i < decomposed.length(); i++) {
            char letter = decomposed.charAt(i);
            if (letter < 0x80) {
                folded.append(letter);
            } else if (Character.getType(letter) != Character.NON_SPACING_MARK) {
                folded.append(PLAIN.getOrDefault(letter, String.valueOf(letter)));
            }
        }
        return folded.toString();
    }
}
