package io.hereabouts.testkit.mqtt;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A notation for the bytes of MQTT packets, which can also express invalid packets. For example,
 * <code>PUBLISH-QOS1 { 'a/b' 0001 { topic-alias 0002 } "hello" }</code> is a PUBLISH with packet id 1.
 *
 * <ul>
 *   <li>{@code 00FF} stands for bytes in hexadecimal.
 *   <li>{@code 'text'} is a string with its length in two bytes. In it, {@code %C0} stands for the byte 0xC0.
 *   <li>{@code "text"} is the same without the length.
 *   <li>Braces put the length of their content before it, as a Variable Byte Integer.
 *   <li>The name of a packet type stands for its first byte. {@code PUBLISH} has QoS 0, unlike {@code PUBLISH-QOS1}
 *       and {@code PUBLISH-QOS2}.
 *   <li>The {@linkplain RawProperty#word name of a property} stands for its identifier.
 * </ul>
 */
public final class PacketNotation {

    private static final Pattern TOKEN = Pattern.compile("'[^']*'|\"[^\"]*\"|[{}]|[^\\s{}]+");
    private static final Map<String, Integer> WORDS = words();

    private PacketNotation() {}

    private static Map<String, Integer> words() {
        Map<String, Integer> words = new HashMap<>();
        for (int type = 1; type < RawPacket.TYPES.size(); type++) {
            words.put(RawPacket.TYPES.get(type), type << 4);
        }
        words.putAll(Map.of(
                "PUBLISH-QOS1", 0x32, "PUBLISH-QOS2", 0x34, "PUBREL", 0x62, "SUBSCRIBE", 0x82, "UNSUBSCRIBE", 0xA2));
        for (RawProperty property : RawProperty.values()) {
            words.put(property.word(), property.id);
        }
        return words;
    }

    /**
     * Returns the bytes that a text stands for.
     *
     * @throws IllegalArgumentException if the text has an unknown word or unbalanced braces
     */
    public static byte[] bytes(String notation) {
        try {
            return group(
                    TOKEN.matcher(notation).results().map(MatchResult::group).iterator(), false);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("Cannot read " + notation + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] group(Iterator<String> tokens, boolean inBraces) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        while (tokens.hasNext()) {
            String token = tokens.next();
            if (inBraces && token.equals("}")) {
                return bytes.toByteArray();
            } else if (token.equals("{")) {
                byte[] content = group(tokens, true);
                RawMqtt.varint(out, content.length);
                out.write(content);
            } else if (token.startsWith("'")) {
                RawMqtt.text(out, unquote(token));
            } else if (token.startsWith("\"")) {
                out.write(unquote(token));
            } else if (WORDS.containsKey(token)) {
                out.writeByte(WORDS.get(token));
            } else {
                out.write(HexFormat.of().parseHex(token));
            }
        }
        if (inBraces) {
            throw new IllegalArgumentException("a brace is not closed");
        }
        return bytes.toByteArray();
    }

    private static byte[] unquote(String token) {
        // In ISO 8859-1, each character is one byte, so the escapes can produce bytes that are not valid UTF-8.
        String bytes = new String(token.substring(1, token.length() - 1).getBytes(UTF_8), ISO_8859_1);
        return URLDecoder.decode(bytes.replace("+", "%2B"), ISO_8859_1).getBytes(ISO_8859_1);
    }
}
