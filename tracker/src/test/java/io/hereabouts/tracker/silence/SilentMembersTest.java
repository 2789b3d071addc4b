package io.hereabouts.tracker.silence;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests silence rules with {@code entities}. */
class SilentMembersTest {

    private static final String RULES = """
            silence:
              meters: {topic: 'home/#', after: 900, entities: {stages: [{categories: [meter]}]}}
            """;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(RULES);
        join("meter/1");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    /** Adds an entity to the world model, and lets the tracker notice it. */
    private void join(String id) throws Exception {
        tracker.addSite(id, "POINT (13.4 52.5)");
        tracker.pass(ofSeconds(1));
    }

    private void publish(String entity, String topic) {
        tracker.publish(entity, tracker.message(topic, "1"));
    }

    private List<String> after(long seconds) throws Exception {
        tracker.pass(ofSeconds(seconds));
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            events.add(json.path("entity").asText() + " " + json.path("event").asText()
                    + (json.has("neverHeard") ? " never" : ""));
        }
        return events;
    }

    @Test
    void shouldReportAMemberThatHasNeverPublishedFromTheTimeItJoinedThroughAFailover() throws Exception {
        assertThat(after(500)).isEmpty();
        assertThat(tracker.states()).isEmpty();
        tracker.failOver();
        assertThat(after(398)).isEmpty();

        assertThat(after(1)).containsExactly("meter/1 silent never");
        EntityState state = requireNonNull(tracker.states().get("meter/1"));
        assertThat(state.getLastHeard()).isZero();
        assertThat(state.getSilent()).containsExactly("meters");

        publish("meter/1", "home/1");
        assertThat(after(899)).containsExactly("meter/1 resumed never");
        assertThat(after(1)).containsExactly("meter/1 silent");
    }

    @Test
    void shouldGiveEachKindOfDeviceItsOwnTimeAndWatchNoOther() throws Exception {
        tracker.useRules(RULES + "  pumps: {topic: 'home/#', after: 60, entities: {stages: [{categories: [pump]}]}}");
        join("pump/1");
        List.of("meter/1", "pump/1", "lamp/1").forEach(entity -> publish(entity, "home/x"));

        assertThat(after(60)).containsExactly("pump/1 silent");
        assertThat(after(9_000)).containsExactly("meter/1 silent");
    }

    @Test
    void shouldCountFromTheLastPublicationOnTheTopicFilterOrElseFromJoining() throws Exception {
        publish("meter/2", "home/2");
        publish("meter/3", "other");
        assertThat(after(5_000)).containsExactly("meter/1 silent never");

        join("meter/2");
        join("meter/3");
        assertThat(after(899)).containsExactly("meter/2 silent");
        assertThat(after(1)).containsExactly("meter/3 silent never");
    }

    @Test
    void shouldWatchANewMemberWhoseFirstPublicationIsOnAnotherTopic() throws Exception {
        tracker.publish("meter/1", tracker.message(TrackerTopics.FORGET, ""));
        publish("meter/1", "other");

        assertThat(after(900)).containsExactly("meter/1 silent never");
    }

    @Test
    void shouldDeleteTheStateOfAnEntityThatLeavesWithoutHavingPublished() throws Exception {
        join("meter/2");
        publish("meter/2", "home/2");
        assertThat(after(900)).hasSize(2);

        tracker.change(ChangeSet.delete(List.of(EntityId.of("meter/1"), EntityId.of("meter/2"))));
        assertThat(after(9_000)).isEmpty();
        assertThat(tracker.states()).containsOnlyKeys("meter/2");
        assertThat(requireNonNull(tracker.states().get("meter/2")).getSilent()).isEmpty();
    }

    @Test
    void shouldReportAMemberOnlyOnceUnlessItIsForgotten() throws Exception {
        publish("meter/1", "home/1");
        assertThat(after(900)).containsExactly("meter/1 silent");
        assertThat(after(2 * TrackerDriver.RETENTION.toSeconds())).isEmpty();
        assertThat(after(9_000)).isEmpty();

        tracker.publish("meter/1", tracker.message(TrackerTopics.FORGET, ""));
        assertThat(tracker.states()).isEmpty();
        assertThat(after(900)).containsExactly("meter/1 silent never");
    }

    @Test
    void shouldKeepItsMembersWhileARuleCannotBeResolvedAndSaySo() throws Exception {
        tracker.useRules(RULES.replace(
                "{categories: [meter]}", "{references: [zone/gone], categories: [meter], where: {relation: within}}"));

        assertThat(tracker.resolver.problems())
                .singleElement()
                .asString()
                .startsWith("silence.meters cannot be resolved: ");
        assertThat(after(900)).containsExactly("meter/1 silent never");
    }

    @Test
    void shouldLeaveRoomForEntitiesThatPublishAndWatchTheRestWhenThereIsRoom() throws Exception {
        List<String> lamps =
                IntStream.range(0, 1_000).mapToObj(i -> "lamp/" + i).toList();
        lamps.forEach(lamp -> publish(lamp, "light"));
        tracker.change(ChangeSet.upsert(IntStream.rangeClosed(2, 1_000)
                .mapToObj(i -> site("meter/" + i, "POINT (13.4 52.5)", Map.of()))
                .toList()));
        assertThat(eventsOfManyPunctuations()).hasSize(900);
        publish("van/7", "fleet/7");
        assertThat(tracker.states()).containsKey("van/7");

        lamps.subList(0, 200).forEach(lamp -> tracker.publish(lamp, tracker.message(TrackerTopics.FORGET, "")));
        assertThat(eventsOfManyPunctuations()).hasSize(100);
    }

    /** Each punctuation has a time limit, so a slow machine needs several for a thousand entities. */
    private List<String> eventsOfManyPunctuations() throws Exception {
        List<String> events = new ArrayList<>();
        for (int i = 0; i < 2_200; i++) {
            events.addAll(after(2));
        }
        return events;
    }

    @Test
    void shouldScanEachMemberInExactlyOnePartitionEvenWithoutTime() {
        Set<String> members = IntStream.range(0, 50).mapToObj(i -> "meter/" + i).collect(Collectors.toSet());
        List<String> visited = new ArrayList<>();
        for (int partition = 0; partition < 3; partition++) {
            MemberScan scan = new MemberScan(partition, 3);
            scan.request();
            for (int call = 0; call < members.size(); call++) {
                scan.resume(List.of(members), visited::add, System.nanoTime() - 1);
            }
        }

        assertThat(visited).containsExactlyInAnyOrderElementsOf(members);
    }
}
