package io.hereabouts.cli.admin;

import io.hereabouts.cli.common.InputException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A user's copy of the rules, as {@code rules get} prints it and {@code rules apply} reads it. Its first line can be a
 * comment that names the version from which the copy was made. That line is not part of the rules. Immutable.
 */
record RulesCopy(OptionalLong base, String text) {

    private static final Pattern FIRST_LINE = Pattern.compile("\uFEFF?# Based on version (\\d{1,18})\\b.*(\\R|\\z)");
    private static final Pattern LINE_NUMBER = Pattern.compile("(?m)^( *line )(\\d{1,9})(?=: )");

    static RulesCopy parse(String content) {
        Matcher first = FIRST_LINE.matcher(content);
        return first.lookingAt()
                ? new RulesCopy(OptionalLong.of(Long.parseLong(first.group(1))), content.substring(first.end()))
                : new RulesCopy(OptionalLong.empty(), content);
    }

    /** Reads a file, or standard input for {@code -}. */
    static RulesCopy read(Path file) throws InputException {
        try {
            byte[] bytes = isStandardInput(file) ? System.in.readAllBytes() : Files.readAllBytes(file);
            return parse(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString());
        } catch (CharacterCodingException e) {
            throw new InputException(file + ": is not UTF-8");
        } catch (IOException e) {
            throw InputException.unreadable(file, e);
        }
    }

    static boolean isStandardInput(Path file) {
        return file.toString().equals("-");
    }

    /** Returns the content of a copy that is based on this version. */
    String basedOn(long version) {
        return "# Based on version " + version
                + ". 'hereabouts rules apply' refuses this file if the stored rules have changed since.\n" + text;
    }

    /** Converts the line numbers in a message about {@link #text} to those of the user's file. */
    String withLinesOfFile(String message) {
        return base.isEmpty()
                ? message
                : LINE_NUMBER
                        .matcher(message)
                        .replaceAll(line -> line.group(1) + (Integer.parseInt(line.group(2)) + 1));
    }
}
