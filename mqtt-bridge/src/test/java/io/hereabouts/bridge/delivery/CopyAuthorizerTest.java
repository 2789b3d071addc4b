package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.event.Gone;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.outbox.StoredCopies;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.AdmissionMethod;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CopyAuthorizerTest {

    private static final Subscription NORTH = subscription("north", NameKind.NEIGHBORHOOD_ID, 1);
    private static final Subscription SOUTH = subscription("south", NameKind.NEIGHBORHOOD_ID, 2);

    private record Allowed(List<ConstraintFacts> selections) implements Grants {
        @Override
        public boolean mayInspect(NeighborhoodId neighborhood) {
            return false;
        }

        @Override
        public boolean mayFollowReferences(NeighborhoodId neighborhood) {
            return false;
        }

        @Override
        public boolean mayRead(String topic, ConstraintFacts selection) {
            return selections.contains(selection);
        }
    }

    private final ClientTable sessions = new ClientTable(new ClientLocations(Optional.empty()));
    private final SubscriptionTable table = new SubscriptionTable(sessions.locations());

    private static Subscription subscription(String name, NameKind kind, int number) {
        String descriptor = "{\"stages\":[{\"categories\":[\"c" + number + "\"]}]}";
        Constraint constraint = Constraint.of(
                new Constraint.Name(name, kind), NeighborhoodId.ofCanonical(descriptor), descriptor, null, null, null);
        return new Subscription(
                "c",
                TopicFilter.parse("t"),
                ShareName.NONE,
                constraint,
                new Subscription.Options(1, false, false, 0, number));
    }

    private static ConstraintFacts of(Subscription subscription) {
        return ConstraintFacts.of(subscription.constraint());
    }

    /** Returns the recipient of these events, as it is read from a stored page. */
    private static Recipient queued(Detected... events) {
        var recipients = new Recipients(true);
        List.of(events).forEach(recipients::detected);
        List<Recipient> out = new ArrayList<>();
        recipients.addTo(out, 1);
        return StoredCopies.roundTrip(out.get(0));
    }

    private Optional<Recipient> sent(Recipient queued, ConstraintFacts... allowed) {
        sessions.add("c", "u", new StoredAdmission("u", AdmissionMethod.PASSWORD, "", List.of(), ""));
        sessions.grant("c", new Allowed(List.of(allowed)));
        return Optional.ofNullable(new CopyAuthorizer(sessions, table).authorize(queued, "t"));
    }

    @Test
    void shouldRevealNothingAboutTheAreaThatIsNoLongerGranted() {
        Recipient both = queued(new Detected(NORTH, Event.EXIT, false), new Detected(SOUTH, Event.ENTER, true));

        assertThat(sent(both, of(NORTH), of(SOUTH))).contains(both);
        Recipient exit = sent(both, of(NORTH)).orElseThrow();
        assertThat(exit.form())
                .isEqualTo(new CopyForm("", List.of(), List.of(new CopyForm.NamedEvent(Event.EXIT, "north")), true));
        assertThat(exit.subscriptionIdentifiers()).containsExactly(1);
        assertThat(sent(both, of(NORTH), ConstraintFacts.PLAIN)
                        .orElseThrow()
                        .form()
                        .redacted())
                .isFalse();
        assertThat(sent(both, ConstraintFacts.PLAIN)).isEmpty();
    }

    @Test
    void shouldAuthorizeANamedSubscriptionByTheDefinitionThatHasMatched() {
        Subscription before = subscription("hereabouts/in/depot/+", NameKind.TOPIC, 1);
        Subscription after = subscription("hereabouts/in/depot/+", NameKind.TOPIC, 2);
        Recipient enter = queued(new Detected(before, Event.ENTER, true));
        table.put(after);

        assertThat(sent(enter, of(after))).isEmpty();
        assertThat(sent(enter, of(before))).contains(enter);
    }

    @Test
    void shouldRestrictTheStoredExitOfAForgottenEntityToTheGrantedArea() {
        var gone = new Gone("bus/7", "buses/7");
        Recipient both = StoredCopies.roundTrip(
                queued(new Detected(NORTH, Event.EXIT, false), new Detected(SOUTH, Event.EXIT, false))
                        .about(gone));

        CopyForm form = sent(both, of(NORTH)).orElseThrow().form();

        assertThat(form.gone()).isEqualTo(gone);
        assertThat(form.events()).containsExactly(new CopyForm.NamedEvent(Event.EXIT, "north"));
    }

    /** Returns a copy of {@link #NORTH} from an edge without a security file, as a secured edge stores it. */
    private static Recipient restoredWith(Subscription... subscriptions) {
        return StoredCopies.roundTrip(PresumedCauses.addTo(Recipients.of(NORTH, 1), List.of(subscriptions)));
    }

    @Test
    void shouldNotLetALaterSubscriptionWithTheSameNameAuthorizeACopy() {
        Subscription later = subscription("north", NameKind.NEIGHBORHOOD_ID, 2);
        table.put(later);

        for (Recipient copy : List.of(restoredWith(NORTH), restoredWith())) {
            assertThat(sent(copy, of(later))).isEmpty();
            assertThat(PresumedCauses.areNeeded(copy)).isFalse();
        }
        assertThat(sent(restoredWith(NORTH), of(NORTH))).isPresent();
    }

    @Test
    void shouldPresumeOnlyTheSubscriptionsThatMatchTheTopicName() {
        Constraint sameName = subscription("north", NameKind.NEIGHBORHOOD_ID, 2).constraint();
        var other = new Subscription("c", TopicFilter.parse("other"), ShareName.NONE, sameName, NORTH.options());
        Recipient copy = restoredWith(NORTH, other);

        assertThat(sent(copy, of(NORTH))).isPresent();
        assertThat(sent(copy, of(other), ConstraintFacts.PLAIN)).isEmpty();
        table.put(Subscription.plain("c", NORTH.filter(), NORTH.options()));
        assertThat(sent(copy, ConstraintFacts.PLAIN).orElseThrow().names()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"12, ''", "35, 0000"})
    void shouldAuthorizeACopyOfAnEarlierVersionByItsSubscription(String schema, String causes)
            throws UndecodableException {
        // These bytes are a page of 3.0.0 or 4.1.0 with one copy, whose neighborhood-id is "north".
        byte[] page = HexFormat.of()
                .parseHex("003b9aca" + schema + "0202640002" + "020a6e6f72746800" + "0000000000000000" + causes
                        + "02000000000000");
        Recipient stored = PresumedCauses.addTo(StoredCopies.firstRecipient("c", page), List.of(NORTH, SOUTH));

        assertThat(sent(stored, of(NORTH)).orElseThrow().names()).hasSize(1);
        assertThat(sent(stored, of(SOUTH))).isEmpty();
    }
}
