package io.hereabouts.connectors.source.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Decodes values with a {@link RegistryClient} and a small HTTP server as the schema registry. */
class ValueDecoderTest {

    private static final byte[] NUMBER_21 = {0, 0, 0, 0, 7, 42};
    private static final String INT_SCHEMA = "{\"schema\": \"\\\"int\\\"\"}";

    private static final String GUID = "0100112233445566778899aabbccddeeff";

    private record Answer(int status, String body) {}

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private volatile Answer answer = new Answer(200, INT_SCHEMA);
    private HttpServer registry;
    private ValueDecoder decoder;

    @BeforeEach
    void start() throws IOException {
        registry = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        registry.createContext("/", exchange -> {
            requests.add(exchange.getRequestURI() + " "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(answer.status, 0);
            exchange.getResponseBody().write(answer.body.getBytes(UTF_8));
            exchange.close();
        });
        registry.start();
        decoder = new ValueDecoder(RegistryClient.at(
                "http://me:secret@127.0.0.1:" + registry.getAddress().getPort()));
    }

    @AfterEach
    void stop() {
        registry.stop(0);
    }

    @Test
    void shouldFetchASchemaOnceAndNoneForJson() throws Exception {
        assertThat(json("{}".getBytes(UTF_8))).asString(UTF_8).isEqualTo("{}");
        assertThat(json(NUMBER_21)).asString(UTF_8).isEqualTo("21");
        assertThatThrownBy(() -> json(Arrays.copyOf(NUMBER_21, 5))).isInstanceOf(UndecodableException.class);

        assertThat(requests).containsExactly("/schemas/ids/7 Basic bWU6c2VjcmV0");
    }

    @Test
    void shouldReadTheSchemaIdOrTheGuidFromTheHeader() throws Exception {
        assertThat(decoder.json(new byte[] {42}, header("0000000007")))
                .asString(UTF_8)
                .isEqualTo("21");
        // A value that begins with a zero byte is not mistaken for a frame.
        assertThat(decoder.json(new byte[] {0}, header(GUID))).asString(UTF_8).isEqualTo("0");
        assertThat(decoder.json(new byte[] {2}, header(GUID))).asString(UTF_8).isEqualTo("1");

        assertThat(requests)
                .map(request -> request.split(" ", -1)[0])
                .containsExactly("/schemas/ids/7", "/schemas/guids/00112233-4455-6677-8899-aabbccddeeff");
    }

    @Test
    void shouldNeedNoRegistryForJsonWithAHeader() throws Exception {
        answer = new Answer(200, "{\"schemaType\": \"JSON\"}");
        ValueDecoder withoutRegistry = new ValueDecoder(null);
        byte[] value = "{}".getBytes(UTF_8);

        assertThat(decoder.json(value, header(GUID))).isEqualTo(value);
        assertThat(withoutRegistry.json(value, header(GUID))).isEqualTo(value);
        assertThatThrownBy(() -> withoutRegistry.json(new byte[] {42}, header(GUID)))
                .hasMessageContaining("no --registry");
    }

    @Test
    void shouldKeepAJsonObjectThatCarriesTheHeaderOfAnAvroRecord() throws Exception {
        answer = new Answer(200, INT_SCHEMA);
        byte[] value = "{\"speed\": 7}".getBytes(UTF_8);

        assertThat(decoder.json(value, header(GUID))).isEqualTo(value);
    }

    @Test
    void shouldRefuseAMalformedHeader() {
        for (String hex : List.of("", "000007", "0100000007", "02" + GUID.substring(2))) {
            assertThatThrownBy(() -> decoder.json(new byte[] {42}, header(hex)))
                    .isInstanceOf(UndecodableException.class)
                    .hasMessageContaining("malformed");
        }
    }

    private static Headers header(String hex) {
        return new RecordHeaders().add("__value_schema_id", HexFormat.of().parseHex(hex));
    }

    private byte[] json(byte[] value) throws Exception {
        return decoder.json(value, new RecordHeaders());
    }

    @Test
    void shouldNotBlameTheRecordForAnOutageOfTheRegistry() throws Exception {
        answer = new Answer(503, "down");
        assertThatThrownBy(() -> json(NUMBER_21))
                .isInstanceOf(ConnectorException.class)
                .hasMessageNotContaining("secret");

        answer = new Answer(200, INT_SCHEMA);
        assertThat(json(NUMBER_21)).asString(UTF_8).isEqualTo("21");
    }

    @Test
    void shouldRefuseASmallValueThatWouldBecomeHugeJson() {
        String schema = "{'type': 'array', 'items': {'type': 'enum', 'name': 'E', 'symbols': ['%s']}}"
                .formatted("x".repeat(1_000));
        answer = new Answer(200, "{\"schema\": \"" + schema.replace("'", "\\\"") + "\"}");
        // The schema id 7, and a list of 8,192 symbols of one byte each.
        byte[] value = Arrays.copyOf(new byte[] {0, 0, 0, 0, 7, (byte) 0x80, (byte) 0x80, 1}, 8 + 8_192 + 1);

        assertThatThrownBy(() -> json(value))
                .isInstanceOf(UndecodableException.class)
                .hasMessageContaining("as JSON");
    }

    @Test
    void shouldRefuseAnUnknownSchemaAndProtobuf() {
        answer = new Answer(404, "{\"error_code\": 40403}");
        assertThatThrownBy(() -> json(NUMBER_21))
                .isInstanceOf(UndecodableException.class)
                .hasMessageContaining("no schema id 7");

        answer = new Answer(200, "{\"schemaType\": \"PROTOBUF\"}");
        assertThatThrownBy(() -> json(NUMBER_21))
                .isInstanceOf(UndecodableException.class)
                .hasMessageContaining("is PROTOBUF");
    }
}
