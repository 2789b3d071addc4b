package io.hereabouts.field.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.field.group.Announcement.Header;
import io.hereabouts.field.group.SessionLocations.Announce;
import io.hereabouts.field.group.SessionLocations.Connect;
import io.hereabouts.field.group.SessionLocations.Evict;
import io.hereabouts.field.group.SessionLocations.Local;
import io.hereabouts.field.group.SessionLocations.Offer;
import io.hereabouts.field.group.SessionLocations.ReadCursor;
import io.hereabouts.field.group.SessionLocations.Withdraw;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.model.interest.EdgeId;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests users, expiry, Clean Start and the wait for a cursor, which {@link RoamingSimulationTest} does not vary. */
class SessionLocationsTest {
    private static final String CLIENT = "walker";
    private static final EdgeId HERE = EdgeId.of("bus");
    private static final EdgeId THERE = EdgeId.of("tram");
    private static final Local NOTHING = new Local(false, false, null);
    private static final Local MOVING = new Local(true, false, null);
    private static final Local CONNECTED = new Local(false, false, session(HERE, true));
    private static final Connect RESUME = new Connect("anna", false, 60);

    private final SessionLocations locations = new SessionLocations(HERE, /* replicates= */ true);

    private static Announcement session(EdgeId edge, boolean connected) {
        return new Announcement(Header.of(edge, "anna", "acl", 60, connected), Set.of(Filter.of("news", "")));
    }

    private static Announce newSessionOf(String user) {
        return new Announce(new Announcement(Header.of(HERE, user, "acl", 60, true), Set.of()));
    }

    @Test
    void shouldClaimASessionOnlyOnceItsCopyIsStoredAndWaitTwoSecondsForItsCursor() {
        locations.heard(CLIENT, session(THERE, true), NOTHING, 0);

        assertThat(locations.connecting(CLIENT, RESUME, 0)).containsExactly(new Offer(session(THERE, true)));
        assertThat(locations.changed(CLIENT, MOVING, 0)).startsWith(new Announce(session(HERE, true)));
        ReadCursor read = (ReadCursor) locations.poll(CLIENT).get(0);

        assertThat(locations.cursorRead(CLIENT, read, false, 1_999)).isFalse();
        assertThat(locations.cursorRead(CLIENT, read, false, 2_000)).isTrue();
        assertThat(locations.cursorRead(CLIENT, read, true, 2_000)).isFalse();
        assertThat(locations.arriving()).isEmpty();
    }

    @Test
    void shouldLeaveASessionToItsUserUntilItExpires() {
        Connect stranger = new Connect("bert", true, 60);
        locations.heard(CLIENT, session(THERE, false), NOTHING, 0);

        assertThat(locations.connecting(CLIENT, stranger, 60_000)).containsExactly(new Offer(session(THERE, false)));
        assertThat(locations.changed(CLIENT, NOTHING, 60_000)).isEmpty();
        assertThat(locations.connecting(CLIENT, stranger, 60_001)).containsExactly(newSessionOf("bert"));
    }

    @Test
    void shouldNotLetTheSessionOfAConnectedClientExpire() {
        locations.heard(CLIENT, session(THERE, true), NOTHING, 0);

        assertThat(locations.connecting(CLIENT, RESUME, 1_000_000)).containsExactly(new Offer(session(THERE, true)));
    }

    @Test
    void shouldEndTheSessionEverywhereAtCleanStart() {
        locations.heard(CLIENT, session(THERE, true), NOTHING, 0);

        assertThat(locations.connecting(CLIENT, new Connect("anna", true, 60), 0))
                .containsExactly(newSessionOf("anna"));
        assertThat(locations.changed(CLIENT, NOTHING, 0)).containsExactly(new Withdraw());
        assertThat(locations.changed(CLIENT, NOTHING, 0)).isEmpty();
    }

    @Test
    void shouldEndAnOfflineSessionThatHasEndedElsewhereButNotAConnectedOne() {
        assertThat(locations.heard(CLIENT, null, CONNECTED, 0)).endsWith(new Announce(session(HERE, true)));
        assertThat(locations.heard(CLIENT, null, new Local(false, false, session(HERE, false)), 0))
                .containsExactly(new Evict(HERE, false));
    }

    @Test
    void shouldNotClaimAnEvictedSessionBackWhileItsConnectionCloses() {
        Local closing = new Local(false, /* isEvicted= */ true, session(HERE, true));
        locations.heard(CLIENT, session(THERE, true), CONNECTED, 0);

        assertThat(locations.heard(CLIENT, session(THERE, false), closing, 0))
                .noneMatch(Announce.class::isInstance)
                .endsWith(new Evict(THERE, true));
        assertThat(locations.changed(CLIENT, NOTHING, 0)).isEmpty();
    }

    @Test
    void shouldClaimASessionThatWasStoredOnlyAfterItsEviction() {
        locations.heard(CLIENT, session(THERE, true), MOVING, 0);

        assertThat(locations.heard(CLIENT, session(THERE, false), CONNECTED, 0))
                .endsWith(new Announce(session(HERE, true)));
    }

    @Test
    void shouldEvictASessionAgainThatTheBrokerHasAcquiredAfterItsEviction() {
        locations.heard(CLIENT, session(THERE, true), MOVING, 0);
        assertThat(locations.hasLeftover(CLIENT, () -> MOVING)).isTrue();

        assertThat(locations.changed(CLIENT, CONNECTED, 0)).containsExactly(new Evict(THERE, true));
        assertThat(locations.changed(CLIENT, new Local(false, /* isEvicted= */ true, session(HERE, true)), 0))
                .isEmpty();
        assertThat(locations.hasLeftover(CLIENT, () -> NOTHING)).isFalse();
    }

    @Test
    void shouldNotExportASessionThatIsHereToLookForALeftover() {
        locations.changed(CLIENT, CONNECTED, 0);

        assertThat(locations.hasLeftover(CLIENT, () -> {
                    throw new AssertionError("exported");
                }))
                .isFalse();
    }

    @Test
    void shouldNotWithdrawASessionThatTheBrokerHasRefusedToResume() {
        var mft = new SessionLocations(HERE, /* replicates= */ false);
        mft.heard(CLIENT, session(THERE, false), NOTHING, 0);
        mft.connecting(CLIENT, RESUME, 0);

        assertThat(mft.changed(CLIENT, NOTHING, 0)).isEmpty();
        assertThat(mft.connecting(CLIENT, RESUME, 0)).startsWith(new Offer(session(THERE, false)));
        assertThat(mft.changed(CLIENT, CONNECTED, 0)).containsExactly(new Announce(session(HERE, true)));
    }

    @Test
    void shouldKeepTheWireFormatOfTheHeader() {
        // The CBOR array ["tram", ["anna"], "acl", 60, true]
        Filter header = Filter.of("$hereabouts/session", "n2R0cmFtgWRhbm5hY2FjbBg89f8=");

        assertThat(Announcement.of(Set.of(header, Filter.of("news", "")))).contains(session(THERE, true));
        assertThat(Announcement.of(session(THERE, true).toFilters())).contains(session(THERE, true));
    }
}
