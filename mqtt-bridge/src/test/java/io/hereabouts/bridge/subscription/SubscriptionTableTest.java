package io.hereabouts.bridge.subscription;

import static io.hereabouts.bridge.subscription.SampleSubscriptions.shared;
import static io.hereabouts.bridge.subscription.SampleSubscriptions.wanted;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.location.ClientLocations;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SubscriptionTableTest {

    @Test
    void shouldNotTakeDeliveriesOfOneForThoseOfAnother() {
        SubscriptionTable table =
                new SubscriptionTable(new ClientLocations(Optional.empty()), subscription -> 1, client -> null);
        table.put(wanted("c", "a/#", "id", "a"));
        assertThat(table.isAmbiguous(wanted("d", "b", "x", "a"))).isFalse();
        assertThat(table.isAmbiguous(wanted("d", "b", "x", "b"))).isTrue();
        assertThat(table.isAmbiguous(shared("d", "g", "x"))).isTrue();
        table.remove(wanted("c", "a/#", "id", "a").key());
        table.put(shared("c", "g", "x"));
        assertThat(table.isAmbiguous(shared("d", "g", "y"))).isFalse();
        assertThat(table.isAmbiguous(shared("d", "h", "x"))).isTrue();
        assertThat(table.isAmbiguous(wanted("d", "a/#", "x", "a"))).isTrue();
    }
}
