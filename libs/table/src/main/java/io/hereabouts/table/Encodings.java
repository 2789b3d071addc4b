package io.hereabouts.table;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.text.Excerpt;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.io.input.BoundedInputStream;
import org.apache.tika.ml.chardetect.MojibusterEncodingDetector;
import org.apache.tika.ml.chardetect.NaiveBayesBigramEncodingDetector;
import org.jspecify.annotations.Nullable;

/**
 * Finds the encoding of a text without a byte order mark. Apache Tika's classifier scores the encodings, and a text is
 * refused unless one reading is clearly the best. The figures are in docs/reference/tables.md. Thread-safe.
 */
final class Encodings {

    private static final int MAX_SEARCHED_BYTES = 128 << 20;
    private static final int MAX_EXCERPT_BYTES = 16_384;
    private static final int MAX_QUOTED_LENGTH = 40;
    private static final int FIRST_EAST_ASIAN = 0x3000;
    private static final Charset WESTERN = Charset.forName("windows-1252");
    private static final Pattern BETWEEN_WORDS = Pattern.compile("[\\x00-\\x3F]++");

    /** The lead over any other reading that an encoding needs, as the natural logarithm of the odds. */
    private static final double CLEAR_LEAD = 10;

    /** The lead over a Western reading that is ignored, for each letter beyond ASCII. */
    private static final double WESTERN_BONUS = 15;

    /** ASCII, or a sign where it makes sense. Elsewhere, it is a letter of another encoding, as in Me§kirch or £ódź. */
    private static final String SIGN = "[\\p{ASCII}\\h\\xAD’´–—·×°€µ]|(?<=m)³(?!\\p{L})|(?<!\\p{L})[„“‘«§¡©]"
            + "|[”“‘»®™…ºª²](?!\\p{L})|(?<!\\p{L})[\\p{P}\\p{S}\\p{No}Ø&&[^\uFFFD]](?!\\p{L})";

    /** The classifier knows prose, so it takes a no-break space or a unit for a letter of another alphabet. */
    private static final Pattern ONLY_SIGNS = Pattern.compile("(?:" + SIGN + ")*+");

    /**
     * Matches text in one Western alphabet: German or Swedish, Danish, French with umlauts, Spanish, Portuguese or
     * Italian. The classifier alone reads Cefalù as Czech, although Windows-1252 is by far the commonest encoding.
     */
    private static final List<Pattern> WESTERN_ALPHABETS = Stream.of(
                    "[äöüßåé]",
                    "[øåé]|(?<!i)æ",
                    "[àâçéêîôùûœäöü]|è(?![aiou])|(?<=[aeiou])[ëï]",
                    "[áéíóúüà]|ò(?![aeiou])|ñ(?=[aeiouáéíóú])",
                    "[áâãàçéêíóôú]|õ(?=e)",
                    "[àèéìòù](?!\\p{L})")
            .map(letter -> Pattern.compile("(?iu)(?:" + SIGN + "|" + letter + ")*+"))
            .toList();

    private static @Nullable NaiveBayesBigramEncodingDetector loaded;

    private record Reading(Charset encoding, String text, double score) {}

    private Encodings() {}

    /** Does the work of {@link Texts#encodingOf}. */
    static Charset of(InputStream in, boolean mayQuote) throws IOException {
        List<String> words = wordsBeyondAscii(in);
        // Another encoding would silently change all valid words, whereas UTF-8 gives an error for each of the others.
        long invalid = words.stream()
                .filter(word -> read(word, UTF_8).contains("\uFFFD"))
                .count();
        if (2 * invalid <= words.size()) {
            return UTF_8;
        }
        String excerpt = " " + String.join(" ", words.stream().distinct().toList()) + " ";
        List<Reading> readings = readings(excerpt);
        Reading best = readings.getFirst();
        Reading western = readings.stream()
                .filter(each -> each.encoding.equals(WESTERN))
                .findFirst()
                .orElseThrow();
        boolean looksWestern = WESTERN_ALPHABETS.stream()
                .anyMatch(each -> each.matcher(western.text).matches());
        // Many encodings share letters such as ü. The rest of the file most likely continues in the commonest.
        Reading chosen = best.text.equals(western.text) ? western : best;
        long letters = excerpt.chars().filter(c -> c > 127).count();
        if (looksWestern
                && (chosen.score - western.score <= WESTERN_BONUS * letters
                        || ONLY_SIGNS.matcher(western.text).matches())) {
            return WESTERN;
        }
        Reading rival = looksWestern
                ? western
                : readings.stream()
                        .filter(each -> !each.text.equals(best.text))
                        .findFirst()
                        .orElseThrow();
        if (!looksWestern && best.score - rival.score >= CLEAR_LEAD && !hasStrayIdeographs(best.text)) {
            return chosen.encoding;
        }
        String word = words.stream()
                .filter(each -> !read(each, chosen.encoding).equals(read(each, rival.encoding)))
                .findFirst()
                .orElse(excerpt);
        List<String> shown = Stream.of(chosen, rival.text.equals(western.text) ? western : rival)
                .map(each -> (mayQuote ? "'" + Excerpt.of(read(word, each.encoding), MAX_QUOTED_LENGTH) + "' " : "")
                        + "in " + each.encoding)
                .toList();
        throw new DialectException(
                DialectException.Setting.ENCODING,
                "the text is not UTF-8, and may be " + String.join(" or ", shown) + "; save it as UTF-8");
    }

    /** Tells a reading such as S竣re for Sèvre, in which an accent and the next letter have become one character. */
    private static boolean hasStrayIdeographs(String text) {
        long asian = text.chars().filter(c -> c >= FIRST_EAST_ASIAN).count();
        return asian > 0
                && asian < text.chars().filter(c -> c >= 'a' && c <= 'z').count();
    }

    /** Returns the readings in the encodings that keep ASCII, with the best first. */
    private static List<Reading> readings(String excerpt) throws IOException {
        NaiveBayesBigramEncodingDetector classifier = classifier();
        Charset[] encodings = classifier.getCharsets();
        double[] scores = classifier.scoreClasses(excerpt.getBytes(ISO_8859_1));
        return IntStream.range(0, encodings.length)
                .filter(i -> encodings[i] != null && read("a", encodings[i]).equals("a"))
                .mapToObj(i -> new Reading(encodings[i], read(excerpt, encodings[i]), scores[i]))
                .sorted(Comparator.comparingDouble(Reading::score).reversed())
                .toList();
    }

    /** Loads the model only when a text needs it, because most texts are UTF-8. */
    private static synchronized NaiveBayesBigramEncodingDetector classifier() throws IOException {
        if (loaded == null) {
            try (InputStream model = MojibusterEncodingDetector.class.getResourceAsStream(
                    MojibusterEncodingDetector.DEFAULT_MODEL_RESOURCE)) {
                loaded = new NaiveBayesBigramEncodingDetector(model);
            }
        }
        return loaded;
    }

    private static String read(String bytes, Charset encoding) {
        return new String(bytes.getBytes(ISO_8859_1), encoding);
    }

    /** Returns the first words with a byte beyond ASCII, which may come late in a table. Each character is a byte. */
    private static List<String> wordsBeyondAscii(InputStream in) throws IOException {
        InputStream start = BoundedInputStream.builder()
                .setInputStream(in)
                .setMaxCount(MAX_SEARCHED_BYTES)
                .get();
        TextLines lines = new TextLines(new InputStreamReader(start, ISO_8859_1), Table.MAX_ROW_LENGTH);
        List<String> words = new ArrayList<>();
        int length = 0;
        for (String line; length < MAX_EXCERPT_BYTES && (line = lines.take()) != null; ) {
            for (String word : isAscii(line) ? new String[0] : BETWEEN_WORDS.split(line, -1)) {
                if (length < MAX_EXCERPT_BYTES && !isAscii(word)) {
                    words.add(word);
                    length += word.length();
                }
            }
        }
        return words;
    }

    private static boolean isAscii(String text) {
        return text.getBytes(UTF_8).length == text.length();
    }
}
