package io.hereabouts.bridge.neighborhood;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StatusBoardTest {

    private static final NeighborhoodId N = NeighborhoodId.of("0123456789abcdef0123456789abcdef");
    private static final NeighborhoodId SAME_HANDLE = NeighborhoodId.of("0123456789abcdefffffffffffffffff");
    private static final Geofence.AroundEntity AROUND = (Geofence.AroundEntity) GeofenceCodec.read("AROUND (bus/7, 5)");
    private static final TopicFilter ALL = TopicFilter.parse("$hereabouts/neighborhoods/#");

    private final SubscriptionTable table = new SubscriptionTable(new ClientLocations(Optional.empty()));
    private final List<String> told = new ArrayList<>();
    private final StatusBoard board = new StatusBoard(
            table,
            (client, neighborhood) -> !client.equals("restricted"),
            (client, topic, id, json) ->
                    told.add(client + " " + topic + " " + id + " " + new String(json, StandardCharsets.UTF_8)));

    @Test
    void shouldSendSubscribersTheStatusOfTheirNeighborhoods() {
        board.resolved(status(3, 7));
        serve("c", "air", "here");
        serve("d", "air", "here");

        want("c", TopicFilter.parse("$hereabouts/neighborhoods/elsewhere"));
        board.changed(status(4, 8));
        assertThat(told).isEmpty();
        want("c", TopicFilter.parse("$hereabouts/neighborhoods/+"));

        assertThat(told)
                .containsExactly("c $hereabouts/neighborhoods/here here {\"neighborhood\":\"" + N
                        + "\",\"state\":\"resolved\",\"entities\":4,\"worldVersion\":8}");
    }

    @Test
    void shouldSendOnlyChangesOfStateToAClientThatMayNotInspectTheNeighborhood() {
        board.resolved(status(3, 7));
        serve("restricted", "air", "here");
        want("restricted", ALL);
        board.changed(status(4, 8));
        board.changed(new Status(N, 0, 9, List.of("zone/1"), "", "did you mean 'vault'?"));

        assertThat(told)
                .extracting(line -> line.substring(line.indexOf(',')))
                .containsExactly(",\"state\":\"resolved\"}", ",\"state\":\"incomplete\"}");
    }

    @Test
    void shouldTellAClientThatMayNotInspectOnlyWhetherTheEntityOfItsGeofenceHasAPosition() {
        board.resolved(new Status(AROUND.id(), 0, 7, List.of(), "", "no position"));
        serve("restricted", "air", Constraint.of(null, Region.EARTH.id(), "", AROUND, null, null));
        want("restricted", ALL);

        board.changed(new Status(AROUND.id(), 0, 7, List.of(), "", ""));
        board.changed(new Status(AROUND.id(), 0, 8, List.of(), "", ""));
        board.changed(new Status(AROUND.id(), 0, 8, List.of(), "PostGIS at db:5432 is down", ""));

        assertThat(told)
                .extracting(line -> line.substring(line.indexOf(',')))
                .containsExactly(
                        ",\"state\":\"resolved\",\"warning\":\"no position\"}",
                        ",\"state\":\"resolved\"}",
                        ",\"state\":\"outdated\"}");
    }

    @Test
    void shouldAddTheWarningOfAGeofenceToTheStatusOfANeighborhood() {
        board.resolved(new Status(N, 3, 7, List.of(), "", "no such category"));
        board.resolved(new Status(AROUND.id(), 0, 7, List.of(), "", ""));
        for (String client : List.of("c", "restricted")) {
            serve(client, "air", Constraint.of(null, N, "{}", AROUND, null, null));
            want(client, ALL);
        }
        told.clear();

        board.changed(new Status(AROUND.id(), 0, 7, List.of(), "", "no position"));

        assertThat(told)
                .extracting(line -> line.substring(line.indexOf(',')))
                .containsExactlyInAnyOrder(
                        ",\"state\":\"resolved\",\"entities\":3,\"worldVersion\":7,"
                                + "\"warning\":\"no position; no such category\"}",
                        ",\"state\":\"resolved\",\"warning\":\"no position\"}");
    }

    @Test
    void shouldNotifyLaterSubscribers() {
        want("c", ALL);
        board.resolved(status(0, 7));
        assertThat(told).isEmpty();

        serve("c", "air", "here");

        assertThat(told).singleElement().asString().contains("\"entities\":0,");
    }

    @Test
    void shouldSendWhatChangesOnceForEachNameAndNothingTwice() {
        want("c", ALL);
        board.resolved(status(3, 7));
        serve("c", "air", "here");
        serve("c", "noise", "here");
        serve("c", "air", "there");
        told.clear();

        board.changed(new Status(N, 2, 8, List.of("zone/1"), "", ""));
        board.changed(new Status(N, 2, 8, List.of("zone/1"), "", ""));

        assertThat(told)
                .hasSize(2)
                .allMatch(line -> line.endsWith(
                        "\"state\":\"incomplete\",\"entities\":2,\"worldVersion\":8," + "\"missing\":[\"zone/1\"]}"))
                .anyMatch(line -> line.startsWith("c $hereabouts/neighborhoods/here here "))
                .anyMatch(line -> line.startsWith("c $hereabouts/neighborhoods/there there "));
    }

    @Test
    void shouldSayThatANeighborhoodIsOutdated() {
        want("c", ALL);
        serve("c", "air", "here");

        board.changed(new Status(N, 2, 8, List.of(), "too many", ""));

        assertThat(told)
                .singleElement()
                .asString()
                .contains("\"state\":\"outdated\"")
                .endsWith("\"reason\":\"too many\"}");
    }

    @Test
    void shouldNotLetAnAnswerHideThatAReferenceIsGone() {
        serve("c", "air", "here");
        board.changed(new Status(N, 2, 8, List.of("zone/1"), "", ""));
        board.resolved(status(2, 8));

        want("c", ALL);

        assertThat(told).singleElement().asString().contains("incomplete");
    }

    @Test
    void shouldNotifyNobodyWhoDoesNotWantOrHasNoSuchNeighborhood() {
        serve("c", "air", "here");
        want("c", ALL);
        want("d", ALL);
        board.changed(new Status(SAME_HANDLE, 1, 8, List.of(), "", ""));
        table.remove(toStatus("c", ALL).key());
        board.changed(status(1, 8));
        want("c", TopicFilter.parse("$hereabouts/neighborhoods/here"));
        told.clear();
        table.remove(toStatus("c", TopicFilter.parse("$hereabouts/neighborhoods/here"))
                .key());
        board.changed(status(2, 9));

        assertThat(told).isEmpty();
    }

    @Test
    void shouldEncodeWhatATopicNameCannotHave() {
        want("c", ALL);
        board.resolved(status(1, 7));

        serve("c", "air", "a+b#c%2B/d");

        assertThat(told)
                .singleElement()
                .asString()
                .startsWith("c $hereabouts/neighborhoods/a%2Bb%23c%252B/d a+b#c%2B/d {");
    }

    @Test
    void shouldForgetWhatNobodyHolds() {
        board.resolved(status(1, 7));
        board.retain(Set.of());
        serve("c", "air", "here");

        want("c", ALL);

        assertThat(told).isEmpty();
    }

    private void want(String client, TopicFilter filter) {
        table.put(toStatus(client, filter));
        board.subscribed(toStatus(client, filter));
    }

    private static Subscription toStatus(String client, TopicFilter filter) {
        return Subscription.plain(
                client, SubscribedFilter.parse(filter.value()), new Subscription.Options(1, false, false, 0, null));
    }

    private void serve(String client, String filter, String id) {
        serve(client, filter, Constraint.of(id, N, "{}"));
    }

    private void serve(String client, String filter, Constraint constraint) {
        Subscription subscription = new Subscription(
                client,
                TopicFilter.parse(filter),
                ShareName.NONE,
                constraint,
                new Subscription.Options(1, false, false, 0, null));
        table.put(subscription);
        board.subscribed(subscription);
    }

    private static Status status(int entities, long worldVersion) {
        return new Status(N, entities, worldVersion, List.of(), "", "");
    }
}
