package io.hereabouts.cli;

import static io.hereabouts.cli.ConnectStack.TIMEOUT;
import static io.hereabouts.cli.ConnectStack.awaitMetric;
import static io.hereabouts.cli.ConnectStack.bytes;
import static io.hereabouts.cli.ConnectStack.header;
import static io.hereabouts.cli.ConnectStack.http;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Ports;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a source that reads Avro and a sink that writes Avro, with schemas from a real Apicurio registry. Maven
 * downloads the registry, which takes 142 MB.
 */
@Tag("slow")
class ApicurioIT {

    private static final String VERSION = "2.6.13.Final";
    private static final String API = "/apis/ccompat/v7";
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String DETECTOR = """
            {"type": "record", "name": "Detector", "fields": [{"name": "id", "type": "string"}]}""";

    private static final String READING = """
            {"type": "record", "name": "Reading", "fields": [
              {"name": "detector", "type": "Detector"},
              {"name": "at", "type": {"type": "long", "logicalType": "timestamp-micros"}},
              {"name": "speed",
               "type": ["null", {"type": "bytes", "logicalType": "decimal", "precision": 4, "scale": 1}]}
            ]}""";

    private static final String MAPPING = """
            {"entity": "{/detector/id}", "to": "avro/{/detector/id}", "time": "/at", "time-format": "epoch-micros",
             "fields": {"speed": "/speed"}}""";

    @TempDir
    Path directory;

    @Test
    void shouldReadAndWriteAvroByTheUsersRegistry() throws Exception {
        int port = Ports.free();
        try (ChildProcess apicurio = apicurio(port);
                ConnectStack stack = new ConnectStack(directory);
                FaultProxy proxy = FaultProxy.to("127.0.0.1", port)) {
            await().atMost(TIMEOUT).until(() -> new Http(port).status("/health/ready") == 200 || !apicurio.isAlive());
            String registry = "http://127.0.0.1:" + port + API;
            register(registry, "detector", JSON.createObjectNode().put("schema", DETECTOR));
            ObjectNode reading = JSON.createObjectNode().put("schema", READING);
            reading.putArray("references")
                    .addObject()
                    .put("name", "Detector")
                    .put("subject", "detector")
                    .put("version", 1);
            int id = register(registry, "readings-value", reading);
            stack.create("readings", 1, Map.of());
            stack.start(
                    "sink",
                    "-t",
                    "avro/#",
                    "--neighborhood",
                    stack.path("near.json"),
                    "--to",
                    "near",
                    "--create",
                    "--format",
                    "avro",
                    "--registry",
                    registry);
            ChildProcess source = stack.start(
                    "source",
                    "--from",
                    "readings",
                    "--mapping",
                    stack.file("avro.json", MAPPING),
                    "--registry",
                    "http://127.0.0.1:" + proxy.port() + API);

            proxy.cut();
            byte[] good = framed(id, "d1");
            stack.produce(
                    Stream.of(framed(id, "d2"), framed(id + 1_000, "d1"), Arrays.copyOf(good, good.length - 1), good)
                            .map(value -> new ProducerRecord<>("readings", bytes("key"), value))
                            .toList());
            await().atMost(TIMEOUT)
                    .until(() -> http(source).status("/health/ready") == 503
                            && source.output().contains("Lost the schema registry"));
            assertThat(stack.deadLetters("readings"))
                    .as("an outage is not the records' fault")
                    .isEmpty();
            proxy.restore();

            awaitMetric(source, "hereabouts_source_dead_letters_total{reason=\"undecodable\"}", 2);
            assertThat(stack.deadLetters("readings"))
                    .map(letter -> header(letter, "detail"))
                    .satisfiesExactly(
                            unknown -> assertThat(unknown).contains("the registry has no schema id"),
                            truncated -> assertThat(truncated).contains("is not a Reading"));
            assertThat(stack.awaitRecords("near", 1)).hasSize(1);
            byte[] value = stack.records("near").get(0).value();
            JsonNode registered = JSON.readTree(new Http(port)
                    .get(API + "/subjects/near-value/versions/latest")
                    .body());
            assertThat(ByteBuffer.wrap(value).getInt(1))
                    .isEqualTo(registered.path("id").asInt());
            GenericRecord envelope = new GenericDatumReader<GenericRecord>(
                            new Schema.Parser().parse(registered.path("schema").asText()))
                    .read(null, DecoderFactory.get().binaryDecoder(value, 5, value.length - 5, null));
            assertThat(envelope.get("topic")).hasToString("avro/d1");
            assertThat(envelope.get("eventTime")).hasToString("2024-03-01T12:00:00Z");
            assertThat(envelope.get("payload")).isEqualTo(ByteBuffer.wrap(bytes("{\"speed\":57.5}")));
        }
    }

    private ChildProcess apicurio(int port) {
        Command.run(List.of(
                        "mvn",
                        "-B",
                        "-q",
                        "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy",
                        "-Dartifact=io.apicurio:apicurio-registry-app:" + VERSION + ":tar.gz:all",
                        "-DoutputDirectory=" + directory))
                .requireSuccess();
        String name = directory.resolve("apicurio-registry-app-" + VERSION).toString();
        Command.run(List.of("tar", "-xzf", name + "-all.tar.gz", "-C", directory.toString()))
                .requireSuccess();
        return Jvm.of("apicurio", "io.quarkus.runner.GeneratedMain")
                .classPath(name + "-runner.jar")
                .small(512)
                .options(List.of("-Dquarkus.http.host=127.0.0.1", "-Dquarkus.http.port=" + port))
                .workingDirectory(directory)
                .quiet()
                .start();
    }

    private static int register(String registry, String subject, JsonNode body) throws Exception {
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create(registry + "/subjects/" + subject + "/versions"))
                                .header("Content-Type", "application/vnd.schemaregistry.v1+json")
                                .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JSON.readTree(response.body()).path("id").asInt();
    }

    private static byte[] framed(int schemaId, String entity) throws Exception {
        Schema.Parser parser = new Schema.Parser();
        GenericData.Record detector = new GenericData.Record(parser.parse(DETECTOR));
        detector.put("id", entity);
        GenericData.Record reading = new GenericData.Record(parser.parse(READING));
        reading.put("detector", detector);
        reading.put("at", 1_709_294_400_000_000L);
        reading.put("speed", ByteBuffer.wrap(BigInteger.valueOf(575).toByteArray()));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(ByteBuffer.allocate(5).putInt(1, schemaId).array());
        BinaryEncoder encoder = EncoderFactory.get().binaryEncoder(out, null);
        new GenericDatumWriter<>(reading.getSchema()).write(reading, encoder);
        encoder.flush();
        return out.toByteArray();
    }
}
