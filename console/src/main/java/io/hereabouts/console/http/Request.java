package io.hereabouts.console.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.hereabouts.model.entity.Category;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.MqttStrings;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.table.Texts;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * An authenticated HTTP request, with methods that read and validate its parameters and its body. These methods reject
 * bad input by throwing an {@link HttpStatusException} that names the parameter or field. Not thread-safe.
 */
public final class Request {

    public static final int MAX_BODY_BYTES = 2 << 20;

    public static final ObjectMapper JSON = JsonMappers.STRICT
            .rebuild()
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .addModule(new SimpleModule()
                    .addSerializer(Instant.class, ToStringSerializer.instance)
                    .addSerializer(Geometry.class, new JsonSerializer<>() {
                        @Override
                        public void serialize(Geometry geometry, JsonGenerator json, SerializerProvider unused)
                                throws IOException {
                            GeometryCodec.writeGeoJson(geometry, json);
                        }
                    }))
            .build();

    private final Context http;
    private final Caller caller;
    private final @Nullable String authorization;

    Request(Context http, Caller caller, @Nullable String authorization) {
        this.http = http;
        this.caller = caller;
        this.authorization = authorization;
    }

    public Context http() {
        return http;
    }

    public Caller caller() {
        return caller;
    }

    /**
     * Returns the caller's credentials as the value of an {@code Authorization} header, even if the request had a login
     * cookie instead. Returns null if the caller is anonymous.
     */
    @Nullable
    public String authorization() {
        return authorization;
    }

    /** Returns the value of a query parameter, or an empty string if the parameter is absent. */
    public String query(String name) {
        return parameters().getOrDefault(name, "");
    }

    /** Returns all query parameters by name. {@link ApiDefinition} has already rejected any unknown parameter. */
    public Map<String, String> parameters() {
        return ApiDefinition.parameters(http);
    }

    /** Parses the query parameters {@code after} and {@code limit} of a list. */
    public Paging paging() {
        return Paging.parse(parameters());
    }

    /** Returns a query parameter that is {@code true} or {@code false}; false if the parameter is absent. */
    public boolean flag(String name) {
        return flag(name, query(name));
    }

    /** Parses the value of a query parameter that is {@code true} or {@code false}; false if the value is empty. */
    public static boolean flag(String name, String value) {
        if (!List.of("", "true", "false").contains(value)) {
            throw new HttpStatusException(400, name + ": is '" + value + "', expected true or false");
        }
        return value.equals("true");
    }

    /** Parses all values of a repeatable query parameter as categories. */
    public Set<Category> categories(String name) {
        return parsed(
                name, () -> http.queryParams(name).stream().map(Category::of).collect(Collectors.toSet()));
    }

    /**
     * Returns a query parameter as an integer from 0 to {@code max}, or {@code otherwise} if the parameter is absent.
     */
    public int query(String name, int otherwise, int max) {
        return query(name).isEmpty() ? otherwise : number(name, query(name), max);
    }

    /**
     * Parses the JSON body into a record. Unknown fields are rejected. Absent fields become null, so check the
     * mandatory fields with {@link #required}.
     */
    public <T> T body(Class<T> type) {
        return body(http, type, MAX_BODY_BYTES);
    }

    static <T> T body(Context http, Class<T> type, int maxBytes) {
        try {
            return required("body", JSON.readValue(text(http, maxBytes), type));
        } catch (UnrecognizedPropertyException e) {
            throw QueryParameters.unknown(
                    "field",
                    e.getPropertyName(),
                    e.getKnownPropertyIds().stream()
                            .map(String::valueOf)
                            .sorted()
                            .toList());
        } catch (JsonMappingException e) {
            throw new HttpStatusException(
                    400,
                    e.getPath().isEmpty()
                            ? "body: expected one JSON object"
                            : e.getPath().get(0).getFieldName()
                                    + ": is malformed or of the wrong type, see /api/openapi.json");
        } catch (JsonProcessingException e) {
            throw new HttpStatusException(
                    400, "body: is not JSON: " + e.getOriginalMessage().replaceAll("Source: [^;]*; ", ""));
        }
    }

    /** Answers with status 200 and JSON, unless {@code answer} is null. */
    void send(@Nullable Object answer) throws IOException {
        if (answer != null) {
            send("application/json", answer);
        }
    }

    /**
     * Answers with status 200 and JSON. The answer is compressed and buffered before this method returns.
     *
     * @throws HttpStatusException 422 if the answer is {@linkplain AnswerBudget#write too large}
     */
    public void send(String mediaType, Object answer) throws IOException {
        byte[] json = AnswerBudget.write(JSON, answer);
        http.status(200).contentType(mediaType).outputStream().write(json);
    }

    /** Returns the unparsed body. */
    public byte[] bytes() {
        return bytes(http, MAX_BODY_BYTES);
    }

    /**
     * Returns the decompressed body, or rejects it with status 413 if it exceeds {@code maxBytes}, even if it was sent
     * in chunks.
     */
    private static byte[] bytes(Context http, int maxBytes) {
        byte[] sent = (byte[]) http.req().getAttribute(HttpServer.BODY);
        // The server truncates a body that is too large, so such a body cannot be decompressed.
        byte[] body = sent.length > maxBytes ? sent : Gzip.decode(http, sent, maxBytes + 1);
        if (body.length > maxBytes) {
            throw new HttpStatusException(413, "body: is larger than " + maxBytes + " bytes");
        }
        return body;
    }

    /**
     * Decodes the body as UTF-8, without the byte order mark that a user's file may have. Rejects malformed text with
     * status 400, and more than {@code maxBytes} with 413.
     */
    public static String text(Context http, int maxBytes) {
        try {
            return Texts.decode(bytes(http, maxBytes), UTF_8);
        } catch (IOException e) {
            throw new HttpStatusException(400, "body: " + e.getMessage());
        }
    }

    /** Returns the value of a mandatory parameter or field, or rejects the request with status 400 if it is null. */
    public static <T> T required(String name, @Nullable T value) {
        if (value == null) {
            throw new HttpStatusException(400, name + ": is missing");
        }
        return value;
    }

    /**
     * Runs a parser of user input and returns its result. An {@link IllegalArgumentException} of the parser becomes
     * status 400, with a message that begins with {@code name}.
     */
    public static <T> T parsed(String name, Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            HttpStatusException refusal = new HttpStatusException(400, name + ": " + e.getMessage(), name);
            refusal.initCause(e);
            throw refusal;
        }
    }

    /**
     * Returns the text, or rejects it with status 400 if it is not a string that an edge accepts in an MQTT packet. The
     * edge would close the connection instead of reporting the error.
     */
    public static String mqttString(String name, String text) {
        return parsed(name, () -> {
            MqttStrings.requireValid(text);
            return text;
        });
    }

    /**
     * Parses an integer from 0 to {@code max}, or rejects the request with status 400 and a message that begins with
     * {@code name}.
     */
    public static int number(String name, String text, int max) {
        if (!text.matches("\\d{1,10}") || Long.parseLong(text) > max) {
            throw new HttpStatusException(400, name + ": is '" + text + "', expected 0 to " + max);
        }
        return Integer.parseInt(text);
    }
}
