package io.hereabouts.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.Map;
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
    void shouldSayThatAPortOfMskNeedsIam() {
        String broker = "b-1.example.c1.kafka.eu-west-1.amazonaws.com:";
        TopicCatalogue topics = TopicCatalogue.withPartitions(1);

        assertThat(ServiceCheck.run(KafkaConnection.to(broker + 9098), topics))
                .get()
                .asString()
                .contains("only IAM");
        assertThat(ServiceCheck.run(KafkaConnection.to(broker + 9092), topics)).isEmpty();
        assertThat(check(broker + 9098, 1)).isEmpty();
    }

    @Test
    void shouldPointToTheKafkaUserOfStrimzi() {
        assertThat(check("my-cluster-kafka-bootstrap.kafka.svc:9092", 1))
                .get()
                .asString()
                .startsWith("hint")
                .contains("--strimzi");
    }

    @Test
    void shouldSayNothingAboutOtherHosts() {
        assertThat(check("kafka-1:9092, kafka-2:9092", 100)).isEmpty();
    }

    private static Optional<Check> check(String servers, int partitions) {
        return ServiceCheck.run(
                new KafkaConnection(servers, Map.of("sasl.mechanism", "AWS_MSK_IAM")),
                TopicCatalogue.withPartitions(partitions));
    }
}
