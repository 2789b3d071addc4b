package io.hereabouts.console.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.BitSet;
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
import org.jspecify.annotations.Nullable;

/**
 * A text search over the ids, display names, categories and property values of entities. Case and diacritics are
 * ignored: {@code neukolln} and {@code NEUKOELLN} both find "Neukölln". The texts are normalized once. A search reads only
 * the blocks of entities that may have every trigram (three consecutive characters) of its words. Immutable.
 */
public final class EntitySearch {

    /** The replacements for letters that Unicode does not decompose into a base letter and a diacritic. */
    private static final Map<Character, String> PLAIN = Map.of(
            'ß', "ss", 'æ', "ae", 'œ', "oe", 'ø', "o", 'ł', "l", 'đ', "d", 'ð', "d", 'þ', "th", 'ı', "i", 'ς', "σ");

    /** With these two sizes, the trigrams take at most 32 bytes for each entity. */
    private static final int BLOCK_ENTRIES = 32;

    private static final int TRIGRAM_HASH_BITS = 13;

    /** The quality of a match, from best to worst. */
    public enum Rank {
        EQUAL_ID,
        EQUAL_NAME,
        START_OF_WORDS,
        PART_OF_NAME,
        OTHER_TEXT,
        NONE
    }

    /** An entity that a search has found. */
    public record Result(PhysicalEntity entity, Rank rank) {

        /** The order of the results of a search, if the index got its entities sorted by id. */
        static final Comparator<Result> ORDER = Comparator.comparing(Result::rank)
                .thenComparingInt(result -> -result.entity.geometry().getDimension())
                .thenComparing(result -> result.entity.id());

        /** Returns a key that ascends along the results of a search, if the index got its entities sorted by id. */
        @SuppressWarnings("EnumOrdinal") // The order of the ranks is their meaning.
        String sortKey() {
            return rank.ordinal() + " " + (2 - entity.geometry().getDimension()) + " " + entity.id();
        }
    }

    /**
     * An entity with its searchable texts, normalized by {@link #fold}.
     *
     * @param names the id and the display name, each between two line breaks
     * @param others the categories and the property values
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

    /** A search text, split into words. An entity matches if its texts contain every word. */
    private static final class Query {

        private final String text;
        private final List<String> words;
        private final String whole;

        Query(String text) {
            this.text = text;
            String folded = fold(text).strip();
            // The longest word is tested first, because it rules out the most entities.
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

    /** The numbers of the blocks of entries that have a trigram, by the trigram's hash; null if no block has one. */
    private final @Nullable BitSet[] blocksByTrigram = new BitSet[1 << TRIGRAM_HASH_BITS];

    /**
     * Builds the search index.
     *
     * @param entities their order is kept among matches with the same rank and dimension
     */
    EntitySearch(Collection<PhysicalEntity> entities) {
        // Areas are sorted before lines and points, so that a district comes before the station that is named after it.
        SortedMap<Integer, List<Entry>> byDimension = new TreeMap<>(Comparator.reverseOrder());
        entities.forEach(entity -> byDimension
                .computeIfAbsent(entity.geometry().getDimension(), _ -> new ArrayList<>())
                .add(Entry.of(entity)));
        this.entries = byDimension.values().stream().flatMap(List::stream).toList();
        for (int i = 0; i < entries.size(); i++) {
            addTrigrams(entries.get(i).names(), i / BLOCK_ENTRIES);
            addTrigrams(entries.get(i).others(), i / BLOCK_ENTRIES);
        }
    }

    private void addTrigrams(String text, int block) {
        for (int at = 0; at + 3 <= text.length(); at++) {
            int hash = trigramHash(text, at);
            BitSet blocks = blocksByTrigram[hash];
            if (blocks == null) {
                blocks = new BitSet();
                blocksByTrigram[hash] = blocks;
            }
            blocks.set(block);
        }
    }

    private static int trigramHash(String text, int at) {
        long trigram = (long) text.charAt(at) << 32 | (long) text.charAt(at + 1) << 16 | text.charAt(at + 2);
        // Fibonacci hashing: the factor is 2^64 divided by the golden ratio.
        return (int) ((trigram * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - TRIGRAM_HASH_BITS));
    }

    /** Returns the numbers of the blocks that may contain all words. A word of one or two characters rules out none. */
    private BitSet candidateBlocks(List<String> words) {
        BitSet candidates = new BitSet();
        candidates.set(0, Math.ceilDiv(entries.size(), BLOCK_ENTRIES));
        for (String word : words) {
            for (int at = 0; at + 3 <= word.length(); at++) {
                BitSet blocks = blocksByTrigram[trigramHash(word, at)];
                if (blocks == null) {
                    return new BitSet();
                }
                candidates.and(blocks);
            }
        }
        return candidates;
    }

    /**
     * Returns the entities that contain every word of the text. They are sorted by {@link Rank}, and within a rank as
     * areas, lines and points.
     */
    List<Result> find(String text) {
        Query query = new Query(text);
        SortedMap<Rank, List<Result>> byRank = new TreeMap<>();
        candidateBlocks(query.words).stream().forEach(block -> {
            int first = block * BLOCK_ENTRIES;
            for (Entry entry : entries.subList(first, Math.min(entries.size(), first + BLOCK_ENTRIES))) {
                Rank rank = query.rank(entry);
                if (rank != Rank.NONE) {
                    byRank.computeIfAbsent(rank, _ -> new ArrayList<>()).add(new Result(entry.entity(), rank));
                }
            }
        });
        return byRank.values().stream().flatMap(List::stream).toList();
    }

    /**
     * Returns a predicate that tests whether a text contains every word of {@code search}, ignoring case and
     * diacritics. A blank search accepts every text.
     */
    public static Predicate<String> matcher(String search) {
        if (search.isBlank()) {
            return text -> true;
        }
        List<String> words = new Query(search).words;
        return text -> {
            String folded = isAscii(text) ? text.toLowerCase(Locale.ROOT) : fold(text + "\n" + withoutUmlauts(text));
            return words.stream().allMatch(folded::contains);
        };
    }

    /** Returns a predicate that tests whether a text is equal to {@code search}, ignoring case and diacritics. */
    public static Predicate<String> exactMatcher(String search) {
        String folded = fold(search).strip();
        return text -> isAscii(text)
                ? text.equalsIgnoreCase(folded)
                : fold(text).equals(folded) || fold(withoutUmlauts(text)).equals(folded);
    }

    private static boolean isAscii(String text) {
        return text.chars().allMatch(letter -> letter < 0x80);
    }

    /**
     * Returns the property that explains why a search found an entity, as {@code key=value}. That is the first property
     * with a search word that neither the id nor the name contains.
     */
    static Optional<String> matchingProperty(PhysicalEntity entity, String text) {
        String names = Entry.of(entity).names();
        List<String> missing = new Query(text)
                .words.stream().filter(word -> !names.contains(word)).toList();
        return entity.properties().sorted().entrySet().stream()
                .filter(property -> missing.stream().anyMatch(fold(property.getValue())::contains))
                .findFirst()
                .map(property -> property.getKey() + "=" + property.getValue());
    }

    /**
     * Returns the text in lower case, with German umlauts in their two-letter spelling, such as {@code oe} for
     * {@code ö}.
     */
    private static String withoutUmlauts(String text) {
        return text.toLowerCase(Locale.ROOT)
                .replace("ä", "ae")
                .replace("ö", "oe")
                .replace("ü", "ue");
    }

    /** Normalizes a text for searching: converts it to lower case, and removes diacritics. */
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
