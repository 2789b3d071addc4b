package io.hereabouts.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ServiceCheckTest {

    private static final String SERVERLESS = "boot-example.c1.kafka-serverless.eu-west-1.amazonaws.com:9098";

    /** The guide for production states this limit. */
    @Test
    void shouldAllowFourteenPartitionsOnMskServerless() {
        assertThat(check(SERVERLESS, 14)).get().asString().startsWith("hint").contains("needs 115");
        assertThat(check(SERVERLESS, 15)).get().asString().startsWith("WARNING").contains("needs 121");
    }

    @Test
    void shouldWarnOfEventHubs() {
        assertThat(check("Example.ServiceBus.windows.net:9093", 1))
                .get()
                .asString()
                .contains("Event Hubs Standard cannot host");
    }

    @Test
    void shouldSayNothingAboutOtherHosts() {
        assertThat(check("kafka-1:9092, kafka-2:9092", 100)).isEmpty();
    }

    private static Optional<Check> check(String servers, int partitions) {
        return ServiceCheck.run(servers, TopicCatalogue.withPartitions(partitions));
    }
}
