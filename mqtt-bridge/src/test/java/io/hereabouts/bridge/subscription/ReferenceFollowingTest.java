package io.hereabouts.bridge.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which subscriptions follow a moving reference, and what the others are told. */
class ReferenceFollowingTest {

    private static final String NEAR_BUS = "{\"stages\":[{\"references\":[\"bus/7\"]}],\"select\":[0]}";
    private static final NeighborhoodId UNMARKED = NeighborhoodId.ofCanonical(NEAR_BUS);
    private static final NeighborhoodId MARKED = NeighborhoodId.ofCanonical(MovingReferences.mark(NEAR_BUS));
    private static final Constraint.Name NAME = new Constraint.Name("hereabouts/in/near", NameKind.TOPIC);
    private static final Constraint WANTED = Constraint.of(NAME, UNMARKED, NEAR_BUS, null, null, null);
    private static final String REPORT =
            MovingReferences.report("entity 'bus/7' has no geometry; did you mean the category 'secret'?");

    private final ClientTable sessions = new ClientTable(new ClientLocations(Optional.empty()));
    private final Interests interests = new Interests(EdgeId.of("e"), new RequestLog(), List.of(1), 2_000, 0);
    private final Subscriptions subscriptions = new Subscriptions(interests, sessions);
    private final Activations activations = new Activations(interests, subscriptions, sessions);
    private final List<String> refusals = new ArrayList<>();

    /** The grants of a client that has {@code read-state}, but not {@code read-world}. */
    private static final class Dispatcher implements Grants {
        @Override
        public boolean mayInspect(NeighborhoodId neighborhood) {
            return false;
        }

        @Override
        public boolean mayFollowReferences(NeighborhoodId neighborhood) {
            return true;
        }

        @Override
        public boolean mayRead(String topic, ConstraintFacts selection) {
            return true;
        }
    }

    @Test
    void shouldRequestTheMarkedNeighborhoodInPlaceOfTheRefusedOne() {
        PendingSubscription pending = begin(subscription("c"), new Dispatcher());

        interests.resolved(1, 1, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, REPORT, Map.of());
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of());

        assertThat(activations.commit(pending)).isTrue();
        assertThat(interests.neighborhoods()).containsExactly(MARKED);
        assertThat(WANTED.demandsSame(pending.wanted().constraint()))
                .as("a named subscription need not be replaced")
                .isTrue();
    }

    @Test
    void shouldGiveNoHintAboutTheWorldModelWhenItRefusesASharedSubscription() {
        begin(SampleSubscriptions.shared("c", "g", "id").with(WANTED), new Dispatcher());

        interests.resolved(1, 1, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, REPORT, Map.of());

        assertThat(refusals)
                .singleElement()
                .asString()
                .contains("a shared subscription can follow")
                .doesNotContain("secret");
    }

    @Test
    void shouldOutdateOnlyTheSubscriptionsThatMayFollowAReferenceThatHasLostItsGeometry() {
        sessions.add("guest", null, null);
        sessions.add("c", null, null);
        sessions.grant("c", new Dispatcher());
        subscriptions.restore(subscription("guest"), 0);
        subscriptions.restore(subscription("c"), 0);
        assertThat(activations.following().outdated(0)).isEmpty();

        activations.following().heard(UNMARKED, REPORT);

        assertThat(activations.following().outdated(0)).containsExactly(subscription("c"));
    }

    @Test
    void shouldBackOffWhileASubscriptionCannotBeReplaced() {
        sessions.add("c", null, null);
        sessions.grant("c", new Dispatcher());
        subscriptions.restore(subscription("c"), 0);
        ReferenceFollowing following = activations.following();
        following.heard(UNMARKED, REPORT);

        assertThat(IntStream.range(0, 100)
                        .filter(second -> !following.outdated(second * 1_000L).isEmpty()))
                .containsExactly(0, 1, 3, 7, 15, 31, 61, 91);

        following.heard(UNMARKED, REPORT);
        assertThat(following.outdated(100_000)).hasSize(1);
    }

    @Test
    void shouldLetARestoredSessionWaitForItsAreaWhileTheResolverIsLoadingPositions() {
        Constraint around =
                Constraint.of(NAME, Region.EARTH.id(), "", GeofenceCodec.read("AROUND (bus/7, 5)"), null, null);
        List<String> woken = new ArrayList<>();
        sessions.add("restored", null, null);
        subscriptions.restore(subscription("restored").with(around), 0);
        assertThat(subscriptions.areAreasKnownOrWatch("restored", woken::add)).isFalse();
        begin(subscription("new").with(around), Grants.ALL);

        interests.resolved(2, 1, ReasonCode.SERVER_UNAVAILABLE, "not read yet", Map.of());

        assertThat(refusals).containsExactly("QUOTA_EXCEEDED: not read yet");
        assertThat(subscriptions.areAreasKnownOrWatch("restored", woken::add)).isFalse();
        assertThat(woken).isEmpty();

        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of());
        assertThat(woken).containsOnly("restored");
    }

    @Test
    void shouldRestoreTheSubscriptionsThatFollowAnEntityAsTheyWereStored() throws Exception {
        String moving = "{\"stages\":[{\"references\":[\"bus/7\"],\"moving\":true}],\"select\":[0]}";
        var around = GeofenceCodec.read("AROUND (bus (7, a), 0.5)");
        for (Constraint constraint : List.of(
                WANTED.followingReferences(),
                Constraint.of(null, UNMARKED, NEAR_BUS, around, null, null).followingReferences(),
                Constraint.of(null, Region.EARTH.id(), moving, null, null, null).followingReferences(),
                Constraint.of(NAME, Region.NOWHERE.id(), "", around, null, null))) {
            Subscription stored = subscription("c").with(constraint);
            byte[] bytes = SubscriptionCodec.encode(stored);

            assertThat(SubscriptionCodec.parse("c", Framing.decode(bytes, StoredSubscription.class)))
                    .isEqualTo(stored);
        }
    }

    private static Subscription subscription(String client) {
        return SampleSubscriptions.plain(client, "a/#").with(WANTED);
    }

    private PendingSubscription begin(Subscription wanted, Grants grants) {
        sessions.add(wanted.client(), null, null);
        sessions.grant(wanted.client(), grants);
        return activations.begin(wanted, 0, 15_000, new PendingSubscription.Outcome() {
            @Override
            public void ready() {}

            @Override
            public void refused(ReasonCode reasonCode, String reason) {
                refusals.add(reasonCode + ": " + reason);
            }
        });
    }
}
