package io.hereabouts.connectors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OtherClusterTest {

    private final List<String> warnings = new ArrayList<>();

    @Test
    void shouldIgnoreWithAWarningWhatWouldBreakTheGuarantees() throws IOException {
        OtherCluster cluster = read(
                "bootstrap.servers=b:1",
                "acks=0",
                "enable.auto.commit=true",
                "enable.idempotence=true",
                "producer.partitioner.ignore.keys=true",
                "transactional.id=t");

        assertThat(warnings)
                .map(warning -> warning.substring(0, warning.indexOf(" is ignored")))
                .containsExactly("acks", "enable.auto.commit", "partitioner.ignore.keys", "transactional.id");
        assertThat(cluster.connection().producer("p"))
                .containsEntry("acks", "all")
                .doesNotContainKeys("partitioner.ignore.keys", "transactional.id");
        assertThat(cluster.connection().consumer("c")).containsEntry("enable.auto.commit", false);
    }

    @Test
    void shouldWarnThatHeartbeatsFollowFromTheSessionTimeout() throws IOException {
        OtherCluster cluster = read("bootstrap.servers=b:1", "session.timeout.ms=4000", "heartbeat.interval.ms=900");

        assertThat(warnings).singleElement().asString().startsWith("heartbeat.interval.ms is ignored");
        assertThat(cluster.connection().groupConsumer("c", "g"))
                .containsEntry("session.timeout.ms", 4000)
                .containsEntry("heartbeat.interval.ms", 400);
    }

    @Test
    void shouldPreferOtherPropertiesToTheDefaults() throws IOException {
        OtherCluster cluster = read("bootstrap.servers=b:1", "batch.size=9", "client.id=mine", "group.id=g ");

        assertThat(cluster.connection().producer("p")).containsEntry("batch.size", "9");
        assertThat(cluster.connection().consumer("c")).containsEntry("client.id", "mine");
        assertThat(cluster.group()).isEqualTo("g");
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', bootstrap.servers is missing",
        "bootstrap.servers=ann:sesame@b:1, '', bootstrap.servers is missing or invalid",
        "bootstrap.servers=b:1, sasl.jaas.config=Login required password sesame;, sasl.jaas.config is invalid"
    })
    void shouldRefuseAMalformedAddressOrLoginWithoutQuotingIt(String servers, String login, String expected) {
        assertThatThrownBy(() -> read(servers, login))
                .hasMessageStartingWith(expected)
                .hasMessageNotContaining("sesame")
                .hasNoCause();
    }

    private OtherCluster read(String... lines) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(String.join("\n", lines)));
        return OtherCluster.of(properties, warnings::add);
    }
}
