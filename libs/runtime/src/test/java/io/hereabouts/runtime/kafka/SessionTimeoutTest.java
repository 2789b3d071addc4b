package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionTimeoutTest {

    private static final KafkaConnection DEFAULTS = KafkaConnection.to("127.0.0.1:9092");
    private static final Optional<Duration> HIDDEN = Optional.empty();

    @Test
    void shouldChooseThreeSecondsOrTheHighestMinimumOfTheBrokers() {
        assertThat(chosen(DEFAULTS, List.of(seconds(1), seconds(3)))).hasSeconds(3);
        assertThat(chosen(DEFAULTS, List.of(seconds(1), seconds(20), seconds(6))))
                .hasSeconds(20);
    }

    @Test
    void shouldKeepTenSecondsIfABrokerHidesItsMinimum() {
        assertThat(chosen(DEFAULTS, List.of(seconds(1), HIDDEN))).hasSeconds(10);
    }

    @Test
    void shouldKeepTheMinimumsOfTheOtherBrokersIfOneIsSilent() throws InterruptedException {
        KafkaFuture<Config> answer = KafkaFuture.completedFuture(
                new Config(List.of(new ConfigEntry("group.min.session.timeout.ms", "20000"))));
        KafkaFuture<Config> silence = answer.thenApply(_ -> {
            throw new TimeoutException("no answer");
        });

        assertThat(chosen(DEFAULTS, SessionTimeout.minimumsIn(List.of(silence, answer))))
                .hasSeconds(20);
    }

    @Test
    void shouldNameTheSettingAsTheUserHasWrittenIt() {
        for (String refused : List.of("3s", "2000")) {
            assertThatThrownBy(() -> SessionTimeout.forFailover(with(refused), "its name", List.of(seconds(6))))
                    .hasMessageStartingWith("its name is ");
        }
    }

    @Test
    void shouldKeepTheSettingUnlessABrokerIsKnownToRefuseIt() {
        assertThat(chosen(with("2000"), List.of(seconds(2), HIDDEN))).hasSeconds(2);
        assertThatThrownBy(() -> chosen(with("2000"), List.of(seconds(6))))
                .hasMessageContainingAll("consumer.session.timeout.ms is 2000", "group.min.session.timeout.ms is 6000");
    }

    @Test
    void shouldSendOneHeartbeatASecondWithoutFailover() {
        assertThat(DEFAULTS.groupConsumer("client", "group"))
                .containsEntry("session.timeout.ms", 10_000)
                .containsEntry("heartbeat.interval.ms", 1_000);
    }

    @Test
    void shouldIgnoreTheSampleValueOfAProvider() {
        var sample = new KafkaConnection("kafka:9092", Map.of("session.timeout.ms", "45000"));

        assertThat(chosen(sample, List.of(seconds(1)))).hasSeconds(3);
    }

    /** Kafka's own interval is 3 s, and a consumer refuses an interval that is not below its session timeout. */
    @Test
    void shouldDeriveHeartbeatsThatAConsumerAccepts() {
        Map<String, Object> settings = with("3000").groupConsumer("client", "group");

        new KafkaConsumer<>(settings).close();
        assertThat(settings).containsEntry("heartbeat.interval.ms", 300);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3s", "999", "-1", "", "99999999999"})
    void shouldNameAnInvalidSetting(String value) {
        assertThatThrownBy(() -> SessionTimeout.of(with(value)))
                .hasMessageContaining("kafka.settings.consumer.session.timeout.ms is '" + value + "'");
    }

    private static Duration chosen(KafkaConnection kafka, List<Optional<Duration>> minimums) {
        return SessionTimeout.of(SessionTimeout.forFailover(kafka, SessionTimeout.SETTING, minimums));
    }

    private static Optional<Duration> seconds(int seconds) {
        return Optional.of(Duration.ofSeconds(seconds));
    }

    private static KafkaConnection with(String millis) {
        return new KafkaConnection(DEFAULTS.bootstrapServers(), Map.of("consumer.session.timeout.ms", millis));
    }
}
