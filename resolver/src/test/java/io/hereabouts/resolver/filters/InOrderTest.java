package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class InOrderTest {

    @Test
    void shouldHoldATaskBackUntilAllEarlierTurnsHaveEnded() {
        InOrder order = new InOrder();
        List<String> ran = new ArrayList<>();
        InOrder.Turn slow = order.next();

        order.next().run(() -> ran.add("fast"));

        assertThat(ran).isEmpty();

        slow.run(() -> ran.add("slow"));
        assertThat(ran).containsExactly("slow", "fast");
    }
}
