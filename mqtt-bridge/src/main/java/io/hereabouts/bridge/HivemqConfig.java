package io.hereabouts.bridge;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.XMLConstants;
import javax.xml.parsers.DocumentBuilderFactory;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Document;
import org.w3c.dom.Node;

/**
 * Reads the settings that an edge depends on from the {@code config.xml} of a HiveMQ that it is installed in. HiveMQ
 * does not expose its settings to extensions, so the file is read; where it has no value, HiveMQ's default applies.
 */
final class HivemqConfig {

    /** {@code ${NAME}} and {@code ${ENV:NAME}}, which HiveMQ replaces when it reads the file. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(?:ENV:)?([^}]*)}");

    private final Path file;
    private final Document document;
    private final Function<String, @Nullable String> variables;

    private HivemqConfig(Path file, Document document, Function<String, @Nullable String> variables) {
        this.file = file;
        this.document = document;
        this.variables = variables;
    }

    /**
     * Reads the file.
     *
     * @param variables the value of a variable, or null
     * @throws IllegalStateException if it is missing or not XML: HiveMQ would then listen on all addresses at port 1883
     */
    static HivemqConfig read(Path file, Function<String, @Nullable String> variables) {
        try {
            DocumentBuilderFactory factory = DocumentBuilderFactory.newInstance();
            factory.setFeature(XMLConstants.FEATURE_SECURE_PROCESSING, true);
            factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
            try (var in = Files.newInputStream(file)) {
                return new HivemqConfig(file, factory.newDocumentBuilder().parse(in), variables);
            }
        } catch (Exception e) {
            throw new IllegalStateException(file + " cannot be read: " + e, e);
        }
    }

    /** Whether sessions outlive HiveMQ. */
    public boolean persistsSessions() {
        return text("file", "persistence", "mode").equals("file");
    }

    /**
     * Settings by which messages without entity are queued differently from the others, a line each; empty if there are
     * none.
     *
     * @param queueLimit messages that the edge queues for a client
     * @param discardsOldest whether the edge drops the oldest message of a full queue, not the new one
     */
    public List<String> queueWarnings(int queueLimit, boolean discardsOldest) {
        List<String> problems = new ArrayList<>();
        if (number(problems, "1000", "mqtt", "queued-messages", "max-queue-size") < queueLimit) {
            problems.add(file + ": mqtt/queued-messages/max-queue-size is '"
                    + text("1000", "mqtt", "queued-messages", "max-queue-size") + "', expected at least " + queueLimit
                    + ", as edge.queue-messages has it");
        }
        String strategy = text("discard", "mqtt", "queued-messages", "strategy");
        String expected = discardsOldest ? "discard-oldest" : "discard";
        if (!strategy.equals(expected)) {
            problems.add(file + ": mqtt/queued-messages/strategy is '" + strategy + "', expected '" + expected
                    + "', as edge.queue-strategy has it");
        }
        return problems;
    }

    /**
     * Settings that make the edge slow, a line each; empty if there are none.
     *
     * @param receiveMaximum unacknowledged PUBLISHes that a client should be allowed
     */
    public List<String> warnings(int receiveMaximum) {
        List<String> warnings = new ArrayList<>();
        long found = number(warnings, "10", "mqtt", "receive-maximum", "server-receive-maximum");
        if (found < receiveMaximum) {
            warnings.add(file + ": mqtt/receive-maximum/server-receive-maximum is '" + found + "', expected "
                    + receiveMaximum + ": a publisher has that many QoS 1 messages on their way to Kafka at most");
        }
        return warnings;
    }

    private long number(List<String> problems, String fallback, String... path) {
        String text = text(fallback, path);
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            problems.add(file + ": " + String.join("/", path) + " is '" + text + "', expected a number");
            return Long.MAX_VALUE;
        }
    }

    private String text(String fallback, String... path) {
        Node node = document.getDocumentElement();
        for (String name : path) {
            node = node == null ? null : child(node, name);
        }
        return node == null ? fallback : replaced(node.getTextContent()).strip();
    }

    private static @Nullable Node child(Node parent, String name) {
        for (Node child = parent.getFirstChild(); child != null; child = child.getNextSibling()) {
            if (name.equals(child.getNodeName())) {
                return child;
            }
        }
        return null;
    }

    private String replaced(String text) {
        return PLACEHOLDER.matcher(text).replaceAll(match -> {
            String value = variables.apply(match.group(1));
            return Matcher.quoteReplacement(value == null ? match.group() : value);
        });
    }
}
