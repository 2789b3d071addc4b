package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.security.ConstraintFacts;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClientTableTest {

    private static final NeighborhoodId NEIGHBORHOOD = NeighborhoodId.EVERYWHERE;

    private final ClientTable table = new ClientTable(new ClientLocations(Optional.empty()));

    @Test
    void shouldDenyEverythingUntilASessionHasGrants() {
        table.add("of a user", "alice", null);
        table.add("without a user", null, null);
        table.add("granted", null, null);
        table.grant("granted", Grants.ALL);

        assertDenied("unknown");
        assertDenied("of a user");
        assertDenied("without a user");
        assertThat(table.of("granted").grants().mayInspect(NEIGHBORHOOD)).isTrue();
        assertThat(table.of("granted").grants().mayRead("t", ConstraintFacts.PLAIN))
                .isTrue();
    }

    @Test
    void shouldLeaveNothingOfASessionToTheNextSessionOfTheClientId() {
        table.add("c", "alice", null);
        table.grant("c", Grants.ALL);
        table.connect("c", 1);
        table.catchingUp("c", true);

        table.remove("c");
        table.catchingUp("c", false);
        assertDenied("c");
        assertThat(table.userOf("c")).isNull();

        table.add("c", "bob", null);
        assertDenied("c");
        assertThat(table.of("c").isConnected()).isFalse();
        assertThat(table.of("c").isCatchingUp()).isFalse();
    }

    @Test
    void shouldGrantNothingToAClientWithoutASession() {
        assertThatIllegalStateException().isThrownBy(() -> table.grant("unknown", Grants.ALL));

        assertDenied("unknown");
        assertDenied("another unknown");
    }

    private void assertDenied(String client) {
        assertThat(table.of(client).grants().mayInspect(NEIGHBORHOOD))
                .as(client)
                .isFalse();
        assertThat(table.of(client).grants().mayRead("t", ConstraintFacts.PLAIN))
                .as(client)
                .isFalse();
    }
}
