package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.File;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ComposeFilesTest {

    @ParameterizedTest
    @ValueSource(strings = {"../../docker-compose.yml", "../../deploy/docker/cluster.yml"})
    void shouldPublishOnlyMqttBeyondLoopback(String file) throws IOException {
        JsonNode services = new YAMLMapper().readTree(new File(file)).path("services");

        assertThat(services.propertyStream()
                        .filter(service -> !service.getKey().equals("haproxy"))
                        .flatMap(service -> service.getValue().path("ports").valueStream())
                        .map(JsonNode::asText))
                .isNotEmpty()
                .allMatch(port -> port.startsWith("127.0.0.1:"));
    }
}
