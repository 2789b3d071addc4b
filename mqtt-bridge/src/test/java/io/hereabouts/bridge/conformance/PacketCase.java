package io.hereabouts.bridge.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.hereabouts.testkit.mqtt.PacketNotation;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A case of the conformance tables: all that a client sends on one connection, with the answers that the specification
 * allows. The head of {@code conformance/mqtt5.txt} explains the format of the tables.
 *
 * @param version the Protocol Version: 3 for MQTT 3.1, 4 for MQTT 3.1.1, or 5
 * @param clause a normative statement such as {@code MQTT-3.3.1-4}, or a section such as {@code §2.2.2.2}
 */
public record PacketCase(int version, String name, String clause, List<Step> steps) {

    private static final Pattern TITLE = Pattern.compile("(\\S.*) \\[(.+)]");

    /**
     * Bytes from the client, and the edge's answer.
     *
     * @param sent in {@link PacketNotation}
     * @param answers the alternatives, such as {@code DISCONNECT 81} and {@code closed}; empty if there is no answer
     */
    public record Step(String sent, List<String> answers) {

        /** Reads a line such as {@code PINGREQ 01 00 -> DISCONNECT 81/82 or closed}. */
        static Step parse(String line) {
            String[] sides = line.split("->", 2);
            List<String> answers = Arrays.stream(sides[1].strip().split(" or ", -1))
                    .filter(answer -> !answer.equals("nothing"))
                    .flatMap(Step::withEachReasonCode)
                    .toList();
            return new Step(sides[0].strip(), answers);
        }

        private static Stream<String> withEachReasonCode(String answer) {
            int codes = answer.lastIndexOf(' ') + 1;
            return Arrays.stream(answer.substring(codes).split("/", -1)).map(code -> answer.substring(0, codes) + code);
        }
    }

    /** Returns the cases of all tables. */
    public static List<PacketCase> all() {
        return Stream.of(read("mqtt5.txt", 5), PropertyCases.all(), read("mqtt311.txt", 4), read("mqtt31.txt", 3))
                .flatMap(List::stream)
                .toList();
    }

    /** Returns all bytes that the client sends, for example as a seed for a fuzzer. */
    public byte[] bytes() {
        return PacketNotation.bytes(steps.stream().map(Step::sent).collect(joining(" ")));
    }

    /** Returns the version and the name, which are unique together, such as {@code 3.1.1: PUBLISH at QoS 3}. */
    public String title() {
        return List.of("3.1", "3.1.1", "5.0").get(version - 3) + ": " + name;
    }

    private static List<PacketCase> read(String table, int version) {
        List<PacketCase> cases = new ArrayList<>();
        List<Step> given = List.of();
        List<Step> steps = new ArrayList<>();
        for (String line : lines(table)) {
            Matcher title = TITLE.matcher(line);
            if (line.startsWith("given ")) {
                given = List.of(Step.parse(line.substring("given ".length())));
            } else if (title.matches()) {
                steps = new ArrayList<>(given);
                cases.add(new PacketCase(version, title.group(1), title.group(2), steps));
            } else if (line.startsWith(" ") && line.contains("->")) {
                steps.add(Step.parse(line));
            } else {
                throw new IllegalArgumentException("Cannot read this line of " + table + ": " + line);
            }
        }
        return cases;
    }

    /** Returns the lines of a resource in {@code conformance/}, without comments and blank lines. */
    static List<String> lines(String file) {
        try (InputStream in = Objects.requireNonNull(PacketCase.class.getResourceAsStream("/conformance/" + file))) {
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
