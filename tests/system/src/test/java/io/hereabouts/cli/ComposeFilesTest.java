package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.utils.AppInfoParser;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

class ComposeFilesTest {

    @ParameterizedTest
    @ValueSource(strings = {"../../docker-compose.yml", "../../deploy/docker/cluster.yml"})
    void shouldPublishOnlyMqttBeyondLoopback(String file) throws IOException {
        assertThat(services(file)
                        .propertyStream()
                        .filter(service -> !service.getKey().equals("haproxy"))
                        .flatMap(service -> service.getValue().path("ports").valueStream())
                        .map(JsonNode::asText))
                .isNotEmpty()
                .allMatch(port -> port.startsWith("127.0.0.1:"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"../../docker-compose.yml", "../../deploy/docker/cluster.yml"})
    void shouldRunTheTestedVersionOfKafka(String file) throws IOException {
        assertThat(services(file))
                .filteredOn(service -> service.path("environment").has("KAFKA_NODE_ID"))
                .isNotEmpty()
                .extracting(broker -> broker.path("image").asText())
                .containsOnly("apache/kafka:" + AppInfoParser.getVersion());
    }

    @ParameterizedTest
    @ValueSource(strings = {"resolver", "router", "tracker", "edge", "console"})
    void shouldDependOnEveryBrokerSoThatKafkaStopsLast(String server) throws IOException {
        String dependencies = "/" + server + "/depends_on";

        assertThat(services("../../docker-compose.yml").at(dependencies).fieldNames())
                .toIterable()
                .contains("kafka");
        assertThat(services("../../deploy/docker/cluster.yml").at(dependencies).fieldNames())
                .toIterable()
                .contains("kafka-2", "kafka-3");
    }

    private static JsonNode services(String file) throws IOException {
        // Jackson's YAML reader does not resolve anchors.
        Object compose = new Yaml().load(Files.readString(Path.of(file)));
        return new ObjectMapper().valueToTree(compose).path("services");
    }
}
