package io.hereabouts.history;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import io.hereabouts.schemas.json.PayloadSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/** Recognizes payloads in JSON, and reads their numbers. Each method takes time linear in the payload. Stateless. */
final class JsonPayloads {

    /** Larger numbers are ignored, because weighted sums could overflow. Devices send them to mean "no value". */
    private static final double MAX_MAGNITUDE = 1e100;

    /** The two columns of a message that {@link #read} needs. */
    static final String COLUMNS = HistoryQueries.bounded("payload") + ", " + HistoryQueries.bounded("raw_payload");

    private JsonPayloads() {}

    /**
     * Returns the payload of a stored message, or null if that payload is not JSON or is too large.
     *
     * @param column the index of the first of the {@link #COLUMNS}
     */
    static @Nullable String read(ResultSet row, int column) throws SQLException {
        String json = Sql.text(row, column);
        byte[] raw = json == null ? row.getBytes(column + 1) : null;
        return raw == null ? json : anyTextOf(raw);
    }

    /**
     * Returns a payload as text if it is JSON in UTF-8 that PostgreSQL can convert to jsonb, and otherwise null. A
     * single row that cannot be converted would make queries of the views fail.
     */
    static @Nullable String textOf(PayloadSummary payload) {
        return payload.hasNonFiniteNumbers() ? null : storableTextOf(payload);
    }

    /** Like {@link #textOf}, but also returns a payload with {@link NonFiniteNumbers}, with nulls in their place. */
    static @Nullable String storableTextOf(PayloadSummary payload) {
        return payload.isPortable() ? payload.json() : null;
    }

    /**
     * Returns a payload as text if it is JSON in UTF-8, even with an escaped U+0000 or with {@link NonFiniteNumbers},
     * and otherwise null.
     */
    static @Nullable String anyTextOf(byte[] payload) {
        return PayloadSummary.of(ByteBuffer.wrap(payload)).json();
    }

    /**
     * Returns the value of a field if it is a number, which may be quoted. A boolean is 0 or 1.
     *
     * @param field a name such as {@code speed}, a path such as {@code engine.rpm}, or {@code .} for the whole payload
     */
    static OptionalDouble numberOf(String json, String field) {
        try (JsonParser parser = JsonMappers.PAYLOADS.createParser(json)) {
            parser.nextToken();
            if (!(field.equals(".") || moveTo(parser, field))) {
                return OptionalDouble.empty();
            }
            if (parser.currentToken().isBoolean()) {
                return OptionalDouble.of(parser.getBooleanValue() ? 1 : 0);
            }
            double value = Decimals.numberIn(parser.getText());
            return Math.abs(value) < MAX_MAGNITUDE ? OptionalDouble.of(value) : OptionalDouble.empty();
        } catch (IOException e) {
            return OptionalDouble.empty();
        }
    }

    /** Returns whether a payload has any value except null in a field, such as {@code speed} or {@code engine.rpm}. */
    static boolean hasValue(String json, String field) {
        try (JsonParser parser = JsonMappers.PAYLOADS.createParser(json)) {
            parser.nextToken();
            return moveTo(parser, field) && parser.currentToken() != JsonToken.VALUE_NULL;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns whether a payload replaces the earlier value of a field. An object replaces only the top-level fields
     * that it contains, but each of them as a whole. Any other payload replaces everything.
     */
    static boolean replaces(String json, String field) {
        try (JsonParser parser = JsonMappers.PAYLOADS.createParser(json)) {
            if (parser.nextToken() != JsonToken.START_OBJECT || field.equals(".")) {
                return true;
            }
            for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                parser.nextToken();
                // A number in pm2 is not the parent of the field pm2.5.
                if (field.equals(name)
                        || (field.startsWith(name + ".") && Double.isNaN(Decimals.numberIn(parser.getText())))) {
                    return true;
                }
                parser.skipChildren();
            }
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    /** Returns whether a payload is an object with at least one field, and all of its fields are {@code null}. */
    static boolean hasOnlyNulls(String json) {
        try (JsonParser parser = JsonMappers.PAYLOADS.createParser(json)) {
            int nulls = 0;
            parser.nextToken();
            while (parser.nextFieldName() != null && parser.nextToken() == JsonToken.VALUE_NULL) {
                nulls++;
            }
            return nulls > 0 && parser.currentToken() == JsonToken.END_OBJECT;
        } catch (IOException e) {
            return false;
        }
    }

    /** Moves the parser to a field inside the current value, or else to the end of that value. */
    private static boolean moveTo(JsonParser parser, String field) throws IOException {
        if (!parser.isExpectedStartObjectToken()) {
            parser.skipChildren();
            return false;
        }
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            parser.nextToken();
            boolean isParent = field.startsWith(name) && field.startsWith(".", name.length());
            if (field.equals(name) || (isParent && moveTo(parser, field.substring(name.length() + 1)))) {
                return true;
            }
            parser.skipChildren();
        }
        return false;
    }
}
