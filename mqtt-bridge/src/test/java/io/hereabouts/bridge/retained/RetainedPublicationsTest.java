package io.hereabouts.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetainedPublicationsTest {

    @ParameterizedTest
    @CsvSource({"0, 100000", "500000, 500000"})
    void shouldHoldOneMessageFromEachDeviceOfOneUserByDefault(int maxConnections, int devices) {
        EdgeConfig config = EdgeConfig.builder(
                        EdgeId.of("e"), KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                .listen(new Listeners(
                        "localhost", Map.of(MqttListener.TCP, 0), "/mqtt", Optional.empty(), maxConnections, false))
                .build();
        var key = new RetainedKey("fleet/van-123456/state", "vehicle/van-123456");
        long bytes =
                Retained.bytes(key, Framing.encode(RetainedRecord.publication(key.topic(), "", null)).length + 1_000);
        var memory = new SharedBudget(RetainedPublications.maxBytes(config));

        assertThat(IntStream.range(0, devices)
                        .filter(device -> memory.tryAdd("fleet", bytes))
                        .count())
                .isEqualTo(devices);
    }
}
