package io.hereabouts.model.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A text with variables, such as {@code sensors/{id}/traffic}. Values are inserted literally, so variables inside a
 * value are not expanded. Immutable.
 */
public final class Template {

    /**
     * A function that returns the value of a variable by its name.
     *
     * @param <X> the exception that is thrown if the variable has no value
     */
    @FunctionalInterface
    public interface Values<X extends Exception> {
        String of(String variable) throws X;
    }

    private final String source;

    /** The literal text before each variable, followed by the literal text after the last variable. */
    private final List<String> literals;

    private final List<String> variables;

    private Template(String source, List<String> literals, List<String> variables) {
        this.source = source;
        this.literals = List.copyOf(literals);
        this.variables = List.copyOf(variables);
    }

    /**
     * Parses a text whose variables are written as {@code {name}}. A literal brace must be doubled.
     *
     * @throws IllegalArgumentException if a brace is unmatched or a name is empty; the message gives the index
     */
    public static Template parse(String source) {
        List<String> literals = new ArrayList<>();
        List<String> variables = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        for (int i = 0; i < source.length(); i++) {
            char c = source.charAt(i);
            if (c != '{' && c != '}') {
                literal.append(c);
            } else if (i + 1 < source.length() && source.charAt(i + 1) == c) {
                literal.append(c);
                i++;
            } else if (c == '}') {
                throw new IllegalArgumentException("'}' at index " + i + " has no opening '{'; write }} for a brace");
            } else {
                int end = source.indexOf('}', i);
                if (end < 0) {
                    throw new IllegalArgumentException("'{' at index " + i + " is not closed");
                }
                String name = source.substring(i + 1, end);
                if (name.isEmpty() || name.indexOf('{') >= 0) {
                    throw new IllegalArgumentException("'{' at index " + i + " is not followed by a name");
                }
                literals.add(literal.toString());
                variables.add(name);
                literal.setLength(0);
                i = end;
            }
        }
        literals.add(literal.toString());
        return new Template(source, literals, variables);
    }

    /** Parses text whose variables are written <code>${name}</code>. Everything else is literal, braces included. */
    public static Template parseDollar(String source) {
        List<String> literals = new ArrayList<>();
        List<String> variables = new ArrayList<>();
        int from = 0;
        while (true) {
            int begin = source.indexOf("${", from);
            int end = begin < 0 ? -1 : source.indexOf('}', begin);
            if (end < 0) {
                literals.add(source.substring(from));
                return new Template(source, literals, variables);
            }
            literals.add(source.substring(from, begin));
            variables.add(source.substring(begin + 2, end));
            from = end + 1;
        }
    }

    /** Returns the names of the variables in the order in which they occur, including repetitions. */
    public List<String> variables() {
        return variables;
    }

    /** Returns the text with each variable replaced by its value. */
    public <X extends Exception> String fill(Values<X> values) throws X {
        StringBuilder text = new StringBuilder(literals.get(0));
        for (int i = 0; i < variables.size(); i++) {
            text.append(values.of(variables.get(i))).append(literals.get(i + 1));
        }
        return text.toString();
    }

    /** Returns the text with each variable replaced by its value, or empty if the value of some variable is null. */
    public Optional<String> tryFill(Function<String, @Nullable String> values) {
        StringBuilder text = new StringBuilder(literals.get(0));
        for (int i = 0; i < variables.size(); i++) {
            String value = values.apply(variables.get(i));
            if (value == null) {
                return Optional.empty();
            }
            text.append(value).append(literals.get(i + 1));
        }
        return Optional.of(text.toString());
    }

    /** Returns the text from which this template was parsed. */
    @Override
    public String toString() {
        return source;
    }
}
