package io.hereabouts.bridge.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RuleReadAheadTest {

    private final Queue<Runnable> pool = new ArrayDeque<>();
    private RuleReadAhead readAhead;

    @BeforeEach
    void useRule() throws Exception {
        PublishRule rule = PublishRule.parse("{topic: a, entity: '{payload.id}'}");
        readAhead = new RuleReadAhead(
                message -> rule.match(new DeviceMessage(message.topic(), message.payload(), "client", "user", 0)),
                new PublishQuota(new CpuQuotas().open("client", "user"), UserPropertyNames.DEFAULT),
                pool::add);
    }

    private static ApplicationMessage message(String entity, int padding) {
        var payload = UTF_8.encode("{\"id\":\"" + entity + "\"}" + " ".repeat(padding));
        return new ApplicationMessage(
                "a", 1, false, payload, null, null, null, null, null, new UserProperties(List.of()));
    }

    private String entityOf(ApplicationMessage message) {
        return String.valueOf(
                requireNonNull(readAhead.takeRule(message)).metadata().entity());
    }

    @Test
    void shouldNotDelayASmallMessage() {
        ApplicationMessage small = message("van/1", 16_000);

        assertThat(readAhead.start(small)).isDone();
        assertThat(entityOf(small)).isEqualTo("van/1");
    }

    @Test
    void shouldReadALargePayloadOnlyOnThePool() {
        ApplicationMessage large = message("van/1", 17_000);
        assertThat(readAhead.start(large)).isNotDone();

        pool.remove().run();
        // Any further reading would now find invalid JSON.
        large.payload().put(0, (byte) '!');

        assertThat(readAhead.start(large)).isDone();
        assertThat(entityOf(large)).isEqualTo("van/1");
        assertThat(pool).isEmpty();
    }

    @Test
    void shouldNotWaitForThePoolWhenTheConnectionHasClosed() {
        ApplicationMessage large = message("van/1", 17_000);
        var reading = readAhead.start(large);

        assertThat(entityOf(large)).isEqualTo("van/1");
        assertThat(reading).isCancelled();
    }

    @Test
    void shouldNotApplyWhatItHasReadToAnotherMessage() {
        var unused = readAhead.start(message("van/1", 17_000));
        pool.remove().run();

        assertThat(entityOf(message("van/2", 0))).isEqualTo("van/2");
    }
}
