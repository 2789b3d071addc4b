package io.hereabouts.runtime.registry;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.PublicApi;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.SchemaIds;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.avro.Schema;

/**
 * Serves the Avro schemas of Hereabouts through the read-only part of the REST API (v1) of Confluent Schema Registry,
 * so that Kafka tools can decode the records. The API is mounted at {@code /registry} of an {@link OpsEndpoint}.
 *
 * <p>The schemas come from {@link SchemaIds}, which includes those that a later release has stored. Query parameters
 * are ignored. Thread-safe.
 */
public final class SchemaRegistry {

    private static final String PATH = "/registry";

    private final String topicPrefix;
    private final KafkaPing kafka;

    /**
     * Limits the concurrent requests that list Kafka topics. Such requests block while Kafka is down, and must not
     * occupy the threads that the health checks need.
     */
    private final Semaphore listings = new Semaphore(16);

    private SchemaRegistry(String topicPrefix, KafkaPing kafka) {
        this.topicPrefix = topicPrefix;
        this.kafka = kafka;
    }

    /**
     * Mounts the schema registry on an endpoint, where it requires no credentials. Call this at most once per endpoint.
     *
     * @param kafka is used to find out which Kafka topics exist; the caller remains responsible for closing it
     */
    public static void serve(OpsEndpoint endpoint, TopicCatalogue topics, KafkaPing kafka) {
        endpoint.mount(PATH, new SchemaRegistry(topics.prefix(), kafka)::handle);
    }

    private PublicApi.Answer handle(String method, String path, byte[] body) throws IOException {
        int status = 200;
        Object answer;
        try {
            answer = answer(method, path, body);
        } catch (RegistryException e) {
            status = e.code < 1_000 ? e.code : e.code / 100;
            answer = Map.of("error_code", e.code, "message", String.valueOf(e.getMessage()));
        }
        return new PublicApi.Answer(
                status, "application/vnd.schemaregistry.v1+json", JsonMappers.PLAIN.writeValueAsString(answer));
    }

    private Object answer(String method, String path, byte[] body) throws IOException {
        String[] at = path.split("/+", 0);
        // The segment after each of these words is a parameter, which is replaced by * to match the route.
        String route = String.join("/", at).replaceAll("/(ids|subjects|versions|config|mode)/[^/]+", "/$1/*");
        return switch (method) {
            case "GET" -> get(route, at);
            case "POST" -> post(route, at, body);
            default -> throw readOnly();
        };
    }

    private Object get(String route, String[] at) throws IOException {
        return switch (route) {
            case "" -> Map.of();
            case "/schemas/types" -> List.of("AVRO");
            case "/schemas/ids/*" -> Map.of("schema", text(id(at[3])));
            case "/schemas/ids/*/schema" -> JsonMappers.PLAIN.readTree(text(id(at[3])));
            case "/schemas/ids/*/subjects" ->
                subjectsOf(id(at[3])).map(Subject::name).toList();
            case "/schemas/ids/*/versions" -> {
                int id = id(at[3]);
                yield subjectsOf(id)
                        .map(subject -> Map.of("subject", subject.name(), "version", Subject.versionOf(id)))
                        .toList();
            }
            case "/subjects" -> subjects().map(Subject::name).toList();
            case "/subjects/*/versions" ->
                subject(at[2]).ids().stream().map(Subject::versionOf).toList();
            case "/subjects/*/versions/*" -> describe(at[2], id(subject(at[2]), at[4]));
            case "/subjects/*/versions/*/schema" -> JsonMappers.PLAIN.readTree(text(id(subject(at[2]), at[4])));
            case "/config" -> Map.of("compatibilityLevel", "NONE");
            case "/config/*" ->
                Map.of("compatibilityLevel", subject(at[2]).types().size() == 1 ? "FULL" : "NONE");
            case "/mode", "/mode/*" -> Map.of("mode", "READONLY");
            default -> throw notFound();
        };
    }

    /**
     * Handles the POST requests that look up or register a schema. A Kafka serializer registers its schema before it
     * writes, so registering succeeds for a schema that the subject already has. Any other schema is rejected.
     */
    private Object post(String route, String[] at, byte[] body) {
        return switch (route) {
            case "/subjects/*" ->
                subject(at[2])
                        .idOf(posted(body))
                        .map(id -> describe(at[2], id))
                        .orElseThrow(() -> new RegistryException(40403, "Schema not found in subject " + at[2]));
            case "/subjects/*/versions" -> {
                Schema schema = posted(body);
                yield Subject.named(at[2], topicPrefix)
                        .flatMap(subject -> subject.idOf(schema))
                        .map(id -> Map.of("id", id))
                        .orElseThrow(SchemaRegistry::readOnly);
            }
            default -> throw notFound();
        };
    }

    private static Schema posted(byte[] body) {
        if (body.length > PublicApi.MAX_BODY_BYTES) {
            throw new RegistryException(413, "The request body has more than " + PublicApi.MAX_BODY_BYTES + " bytes");
        }
        JsonNode request;
        try {
            request = JsonMappers.PLAIN.readTree(body);
        } catch (IOException e) {
            throw new RegistryException(400, "The request body is not JSON; expected {\"schema\": \"...\"}");
        }
        try {
            // Default values are not validated, because that takes exponential time for nested unions.
            return new Schema.Parser()
                    .setValidateDefaults(false)
                    .parse(request.path("schema").asText());
        } catch (RuntimeException e) {
            // Avro reports a malformed schema with many different runtime exceptions.
            throw new RegistryException(42201, "Invalid Avro schema: " + e.getMessage());
        }
    }

    private Map<String, Object> describe(String subject, int id) {
        return Map.of("subject", subject, "version", Subject.versionOf(id), "id", id, "schema", text(id));
    }

    private static String text(int id) {
        return Objects.requireNonNull(SchemaIds.all().get(id)).toString();
    }

    private static int id(String id) {
        return SchemaIds.all().keySet().stream()
                .filter(known -> known.toString().equals(id))
                .findAny()
                .orElseThrow(() -> new RegistryException(40403, "Schema " + id + " not found"));
    }

    private static int id(Subject subject, String version) {
        if (version.equals("latest") || version.equals("-1")) {
            return subject.latest();
        }
        if (!version.matches("[1-9]\\d{0,9}")) {
            throw new RegistryException(42202, "Invalid version '" + version + "'; expected a number or latest");
        }
        return subject.ids().stream()
                .filter(id -> Subject.versionOf(id) == Long.parseLong(version))
                .findAny()
                .orElseThrow(() -> new RegistryException(40402, "Version " + version + " not found"));
    }

    private Subject subject(String name) {
        return Subject.named(name, topicPrefix)
                .orElseThrow(() -> new RegistryException(40401, "Subject '" + name + "' not found"));
    }

    private Stream<Subject> subjectsOf(int id) {
        return subjects().filter(subject -> subject.ids().contains(id));
    }

    /** Returns the subjects whose Kafka topic exists, sorted by name. */
    private Stream<Subject> subjects() {
        if (!listings.tryAcquire()) {
            throw new RegistryException(429, "Too many requests are listing the Kafka topics; try again");
        }
        try {
            return kafka.topicNames().stream()
                    .map(topic -> topic + Subject.SUFFIX)
                    .sorted()
                    .flatMap(name -> Subject.named(name, topicPrefix).stream());
        } catch (ExecutionException e) {
            throw new RegistryException(50001, "Cannot list the Kafka topics: " + e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RegistryException(50001, "Cannot list the Kafka topics: the process is stopping");
        } finally {
            listings.release();
        }
    }

    private static RegistryException notFound() {
        return new RegistryException(404, "Not found; available: /schemas/ids/<id>, /subjects, /config and /mode");
    }

    private static RegistryException readOnly() {
        return new RegistryException(42205, "The registry is read-only: it has only the schemas of Hereabouts");
    }

    private static final class RegistryException extends RuntimeException {

        /**
         * The {@code error_code} of Confluent's API: an HTTP status such as 404, or a status followed by two more
         * digits, such as 40403.
         */
        private final int code;

        RegistryException(int code, String message) {
            super(message);
            this.code = code;
        }
    }
}
