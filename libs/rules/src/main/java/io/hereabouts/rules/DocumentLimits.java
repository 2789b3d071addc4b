package io.hereabouts.rules;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Refuses a document of rules before it is parsed, if parsing would be too costly or would silently misread it. The
 * check takes time linear in the length of the text.
 */
final class DocumentLimits {

    private static final int MAX_BYTES = 512 << 10;
    private static final int MAX_DEPTH = 64;
    private static final int MAX_KEY_CHARACTERS = 256;

    private static final Pattern JSON = Pattern.compile("\\s*\\{\\s*\"");
    private static final Pattern ESCAPE = Pattern.compile("\\\\.");

    private DocumentLimits() {}

    /** Checks a document in YAML or JSON, and returns it in a form that the parser for YAML can read. */
    static String checked(String written) throws InvalidDocumentException {
        if (written.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
            throw new InvalidDocumentException("the document is larger than " + MAX_BYTES + " bytes");
        }
        // The escape \/ is the only part of JSON that SnakeYAML does not know.
        String text = JSON.matcher(written).lookingAt()
                ? ESCAPE.matcher(written).replaceAll(escape -> escape.group().endsWith("/") ? "/" : "$0")
                : written;
        try (YAMLParser tokens = new YAMLFactory().createParser(text)) {
            if (tokens.nextToken() == null) {
                // A failed command in a pipe, or an editor that is saving the file, must not remove all rules.
                throw new InvalidDocumentException("the document is empty; write {} to remove all rules");
            }
            while (!tokens.getParsingContext().inRoot() && tokens.nextToken() != null) {
                // Jackson would read an alias as a text with the name of its anchor.
                refuseIf(tokens.isCurrentAlias(), tokens, "YAML aliases are not supported; write the value out");
                refuseIf(
                        tokens.getParsingContext().getNestingDepth() > MAX_DEPTH,
                        tokens,
                        "is nested deeper than " + MAX_DEPTH + " levels");
                refuseIf(
                        tokens.hasToken(JsonToken.FIELD_NAME) && tokens.getTextLength() > MAX_KEY_CHARACTERS,
                        tokens,
                        "has a key of more than " + MAX_KEY_CHARACTERS + " characters");
            }
            refuseIf(tokens.nextToken() != null, tokens, "a second YAML document begins; remove the line '---'");
        } catch (IOException syntaxError) {
            // The parser stops at the same place, and describes the error.
        }
        return text;
    }

    private static void refuseIf(boolean isWrong, YAMLParser tokens, String reason) throws InvalidDocumentException {
        if (isWrong) {
            throw new InvalidDocumentException(tokens.currentTokenLocation().getLineNr(), reason);
        }
    }
}
