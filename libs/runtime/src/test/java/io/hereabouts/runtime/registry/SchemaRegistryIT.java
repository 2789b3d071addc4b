package io.hereabouts.runtime.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.ops.OpsAddress;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.kafka.TestKafka;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.SchemaMetadata;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.SchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.entities.SubjectVersion;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests the schema registry with Confluent's own client. That client and its Avro library are the copies that Flink
 * bundles.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SchemaRegistryIT {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Started started = new Started();
    private final HttpClient http = HttpClient.newHttpClient();
    private final TestKafka kafka = started.add(TestKafka.shared());
    private final TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
    private final String publications = topics.publications() + "-value";
    private final String deliveries = topics.deliveries(EdgeId.of("edge.1")) + "-value";
    private String url = "";

    @BeforeAll
    void start() throws IOException {
        url = serve(kafka.bootstrapServers());
    }

    @AfterAll
    void stop() {
        started.close();
    }

    @Test
    void shouldLetFlinkReadOurRecordsAndWriteThem() throws Exception {
        Publication publication = Publication.newBuilder()
                .setTopic("city/parking")
                .setLocation(new LonLat(13.4, 52.5, 3f, true, null))
                .setPublicationId("1f")
                .setPublisher("p")
                .setEdge("e")
                .setQos(1)
                .setRetain(false)
                .setEventTime(42)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.wrap(new byte[] {7}))
                .build();
        InputStream in = new ByteArrayInputStream(Framing.encode(publication));

        Schema schema = new ConfluentSchemaRegistryCoder(client()).readSchema(in);
        GenericRecord read = new GenericDatumReader<GenericRecord>(schema)
                .read(null, DecoderFactory.get().binaryDecoder(in, null));
        assertThat(read.get("topic")).hasToString("city/parking");
        assertThat(((GenericRecord) read.get("location")).get("lat")).isEqualTo(52.5);

        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new ConfluentSchemaRegistryCoder(publications, client()).writeSchema(schema, out);
        new GenericDatumWriter<>(schema).write(read, EncoderFactory.get().directBinaryEncoder(out, null));
        assertThat(Framing.decode(out.toByteArray())).isEqualTo(publication);
    }

    @Test
    void shouldServeEverySchemaByItsId() throws Exception {
        SchemaRegistryClient client = client();
        for (var known : SchemaIds.all().entrySet()) {
            String schema = known.getValue().toString();
            assertThat(client.getSchemaById(known.getKey())).isEqualTo(new AvroSchema(schema));
            assertThat(send("GET", url + "/schemas/ids/" + known.getKey() + "/schema", "")
                            .body())
                    .isEqualTo(schema);
        }
    }

    /** The schema file differs from the schema of the generated class, which contains extra hints for Java. */
    @Test
    void shouldFindTheIdOfASchemaFileAlsoForAGenerationThatIsYetToCome() throws Exception {
        AvroSchema file = new AvroSchema(Files.readString(Path.of("../../schemas/src/main/avro/publication.avsc")));
        String subject = topics.at(new Generation(7, 1)).publications() + "-value";

        assertThat(client().getId(subject, file)).isEqualTo(SchemaIds.PUBLICATION);
        assertThat(client().getVersion(subject, file)).isEqualTo(1);
        assertThat(client().register(subject, file)).isEqualTo(SchemaIds.PUBLICATION);
    }

    @Test
    void shouldListASubjectForEachKafkaTopicWithASchema() throws Exception {
        List<TopicSpec> all = new ArrayList<>(topics.fixed());
        all.addAll(topics.at(new Generation(2, 1)).ofGeneration());
        all.add(topics.deliveriesOf(EdgeId.of("edge.1")));
        all.add(topics.trackerChangelog());
        try (Admin admin =
                Admin.create(KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            admin.createTopics(all.stream()
                            .map(topic -> new NewTopic(topic.name(), 1, (short) 1))
                            .toList())
                    .all()
                    .get();
        }
        List<String> expected = all.stream()
                .filter(topic -> !List.of(
                                topics.deadLetters(),
                                topics.feeds(),
                                topics.logEnds(),
                                topics.rules(),
                                topics.releases())
                        .contains(topic.name()))
                .map(topic -> topic.name() + "-value")
                .toList();
        SchemaRegistryClient client = client();

        await().untilAsserted(() -> assertThat(client.getAllSubjects()).containsExactlyInAnyOrderElementsOf(expected));
        assertThat(client.getAllSubjectsById(SchemaIds.PUBLICATION))
                .containsExactlyInAnyOrder(
                        topics.events() + "-value",
                        publications,
                        topics.publications() + ".g2-value",
                        topics.retained() + "-value");
        assertThat(client.getAllVersionsById(SchemaIds.APPLIED)).containsExactly(new SubjectVersion(deliveries, 8));
        Set<Integer> withoutSubject = new HashSet<>(SchemaIds.all().keySet());
        for (String subject : expected) {
            for (int version : client.getAllVersions(subject)) {
                withoutSubject.remove(client.getSchemaMetadata(subject, version).getId());
            }
        }
        assertThat(withoutSubject)
                .as(
                        "only what a sink writes, or travels between a field edge and its uplink, is in no Kafka topic of ours")
                .containsExactlyInAnyOrder(
                        SchemaIds.BASE + 20,
                        SchemaIds.RELAYED_PUBLICATION,
                        SchemaIds.FIELD_REPORT,
                        SchemaIds.MEMBERS,
                        SchemaIds.SCHEMA_TEXT,
                        SchemaIds.ENVELOPE);
    }

    @Test
    void shouldHaveAVersionForEachRecordTypeOfAKafkaTopic() throws Exception {
        SchemaRegistryClient client = client();

        assertThat(client.getAllVersions(deliveries)).containsExactly(6, 7, 8, 12, 50);
        assertThat(client.getSchemaMetadata(deliveries, 8).getSchema()).contains("\"name\":\"Applied\"");
        SchemaMetadata latest = client.getLatestSchemaMetadata(deliveries);
        assertThat(latest.getId()).isEqualTo(SchemaIds.DELIVERY);
        assertThat(send("GET", url + "/subjects/" + deliveries + "/versions/latest/schema", "")
                        .body())
                .isEqualTo(latest.getSchema());
        assertThat(client.getCompatibility(deliveries)).isEqualTo("NONE");
        assertThat(client.getCompatibility(publications)).isEqualTo("FULL");
    }

    @Test
    void shouldRefuseEveryChange() throws Exception {
        SchemaRegistryClient client = client();
        AvroSchema owner = new AvroSchema(Owner.getClassSchema().toString());

        assertThat(client.getMode()).isEqualTo("READONLY");
        assertError(42205, () -> client.register(publications, owner));
        assertError(42205, () -> client.register("orders-value", owner));
        assertError(42205, () -> client.deleteSubject(publications));
        assertError(42205, () -> client.updateCompatibility(publications, "NONE"));
        assertError(42205, () -> client.setMode("READWRITE"));
    }

    @Test
    void shouldSayWhatItDoesNotHave() {
        SchemaRegistryClient client = client();

        assertError(40403, () -> client.getSchemaById(1));
        assertError(40403, () -> client.getId(publications, new AvroSchema("\"string\"")));
        assertError(40401, () -> client.getLatestSchemaMetadata(topics.publications() + "-key"));
        assertError(40401, () -> client.getLatestSchemaMetadata("other.publications-value"));
        assertError(40402, () -> client.getSchemaMetadata(publications, 2));
        assertError(42202, () -> client.getSchemaMetadata(publications, 0));
    }

    @Test
    void shouldAnswerBadRequestsWithAnErrorCode() throws Exception {
        String subject = url + "/subjects/" + publications;

        assertThat(errorCode("POST", subject, "{")).isEqualTo(400);
        assertThat(errorCode("POST", subject, "")).isEqualTo(42201);
        assertThat(errorCode("POST", subject, request("{'type':'record'}"))).isEqualTo(42201);
        assertThat(errorCode("POST", subject, request("'Undefined'"))).isEqualTo(42201);
        assertThat(errorCode("POST", subject, " ".repeat(65_537))).isEqualTo(413);
        assertThat(errorCode("GET", url + "/schemas/ids/99999999999", "")).isEqualTo(40403);
        assertThat(errorCode("GET", subject + "/versions/9999999999", "")).isEqualTo(40402);
        assertThat(errorCode("GET", url + "/schemas/ids", "")).isEqualTo(404);
        assertThat(errorCode("GET", url + "subjects", "")).isEqualTo(404);
    }

    @Test
    void shouldNotValidateADefaultThatTakesExponentialTime() throws Exception {
        String inner = "{'type':'record','name':'B','fields':[{'name':'f','type':['A','B']}]}";
        String schema = "{'type':'record','name':'A','fields':[{'name':'f','type':['A',%s],'default':%s}]}"
                .formatted(inner, "{'f':".repeat(60) + 1 + "}".repeat(60));

        assertThat(errorCode("POST", url + "/subjects/" + publications, request(schema)))
                .isEqualTo(40403);
    }

    @Test
    void shouldAnswerTheProbesOfUserInterfaces() throws Exception {
        assertThat(send("GET", url, "").body()).isEqualTo("{}");
        assertThat(send("HEAD", url + "/", "").statusCode()).isEqualTo(200);
        assertThat(send("GET", url + "//schemas/types/", "").body()).isEqualTo("[\"AVRO\"]");
        assertThat(client().getCompatibility(null)).isEqualTo("NONE");
    }

    @Test
    void shouldNeedKafkaOnlyToListSubjects() throws Exception {
        SchemaRegistryClient client = new CachedSchemaRegistryClient(serve("127.0.0.1:1"), 100);

        assertThat(client.getLatestSchemaMetadata(publications).getId()).isEqualTo(SchemaIds.PUBLICATION);
        assertThat(client.getSchemaById(SchemaIds.OWNER).name()).endsWith(".Owner");
        assertError(50001, client::getAllSubjects);
    }

    private String serve(String kafkaServers) throws IOException {
        OpsEndpoint endpoint =
                started.add(OpsEndpoint.open(new OpsAddress("127.0.0.1", 0), new ProcessHealth(List.of())));
        SchemaRegistry.serve(endpoint, topics, started.add(new KafkaPing(KafkaConnection.to(kafkaServers), "test")));
        return "http://127.0.0.1:" + endpoint.port() + "/registry";
    }

    /** Returns a new client, whose cache is empty. */
    private SchemaRegistryClient client() {
        return new CachedSchemaRegistryClient(url, 100);
    }

    private static void assertError(int code, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(RestClientException.class, e -> {
            assertThat(e.getErrorCode()).isEqualTo(code);
            assertThat(e.getStatus()).isEqualTo(code / 100);
        });
    }

    private static String request(String schema) throws IOException {
        return JSON.writeValueAsString(Map.of("schema", schema.replace('\'', '"')));
    }

    private int errorCode(String method, String to, String body) throws Exception {
        HttpResponse<String> response = send(method, to, body);
        JsonNode error = JSON.readTree(response.body());
        assertThat(error.path("error_code").asText()).startsWith(String.valueOf(response.statusCode()));
        assertThat(error.path("message").asText()).isNotBlank();
        return error.path("error_code").asInt();
    }

    private HttpResponse<String> send(String method, String to, String body) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create(to))
                        .timeout(Duration.ofSeconds(20))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
