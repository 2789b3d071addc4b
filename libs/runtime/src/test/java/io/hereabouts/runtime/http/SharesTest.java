package io.hereabouts.runtime.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class SharesTest {

    @Test
    void shouldGiveEachOwnerHalfOfWhatTheOthersLeave() {
        Shares shares = new Shares("streams", 32, Duration.ZERO);
        for (int share : List.of(16, 8, 4, 2, 1)) {
            String owner = "user-" + share;
            for (int i = 0; i < share; i++) {
                shares.acquire(owner);
            }
            assertThatThrownBy(() -> shares.acquire(owner)).hasMessageContaining("(" + share + " of them yours)");
        }
        assertThat(shares.call("last", shares::inUse)).isEqualTo(32);
        assertThat(shares.inUse()).isEqualTo(31);
    }

    @Test
    void shouldLetWaitingOwnersTakeTurns() {
        Shares shares = new Shares("tiles", 1, Duration.ofMinutes(1));
        List<String> order = new CopyOnWriteArrayList<>();
        Shares.Permit only = shares.acquire("greedy");
        for (String owner : List.of("greedy", "greedy", "greedy", "other")) {
            Thread request = new Thread(() -> shares.call(owner, () -> order.add(owner)));
            request.start();
            await().until(() -> request.getState() == Thread.State.TIMED_WAITING);
        }

        only.close();

        await().untilAsserted(() -> assertThat(order).containsExactly("greedy", "other", "greedy", "greedy"));
    }
}
