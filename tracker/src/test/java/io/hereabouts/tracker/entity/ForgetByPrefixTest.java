package io.hereabouts.tracker.entity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cluster.expansion.StateMigration;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.message.ForgetRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForgetByPrefixTest {

    private TrackerDriver tracker;

    /** Fills the tracker with three vans and with more gateways than one page of the store holds. */
    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        for (String other : Set.of("gw", "gw0", "van/7")) {
            tracker.publish(other, tracker.fix(1, 1));
        }
        for (int i = 3; i < TrackerDriver.MAX_ENTITIES; i++) {
            tracker.publish("gw/" + i, tracker.fix(1, 1));
        }
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void forget(String prefix) {
        tracker.publish(new String(Keys.forgetPrefix(), UTF_8), tracker.message(TrackerTopics.FORGET, prefix));
        // This time is too short for the next punctuation, so the request remains incomplete.
        tracker.pass(Duration.ofMillis(1));
    }

    /** Returns the entities after as many punctuations as the store has pages, each of which deletes at least one. */
    private Set<String> remaining() throws Exception {
        for (int page = 0; page < 4; page++) {
            tracker.pass(Duration.ofSeconds(1));
        }
        return tracker.states().keySet();
    }

    @Test
    void shouldCompleteTheRequestAfterAFailoverAndSpareLaterPublications() throws Exception {
        tracker.readStateRecords();
        forget("gw/");
        assertThat(tracker.readStateRecords()).as("deletions in one step").isEqualTo(500);
        tracker.publish("gw/998", tracker.message("door", "open"));
        tracker.readStateRecords();
        tracker.failOver();
        tracker.publish("gw/999", tracker.message("door", "open"));

        assertThat(remaining()).containsOnly("gw", "gw0", "van/7", "gw/998", "gw/999");
        assertThat(requireNonNull(tracker.states().get("gw/998")).getFix()).isNull();
        assertThat(requireNonNull(tracker.states().get("gw/999")).getFix()).isNull();
    }

    @Test
    void shouldClearTheLiveAlarmsOfAllPagesOnceAndMarkThemAsErased() throws Exception {
        tracker.useRules("alarms: {sos: {topic: sos, raise: 'true'}}");
        List.of("gw/10", "gw/999", "van/7").forEach(id -> tracker.publish(id, tracker.message("sos", "1")));
        tracker.publish("gw/11", tracker.replayed(1, 1, 1_000).setTopic("sos"));
        assertThat(tracker.events()).hasSize(4);

        tracker.publish(new String(Keys.forgetPrefix(), UTF_8), tracker.message(TrackerTopics.ERASE, "gw/"));
        remaining();

        List<String> cleared = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode payload = TrackerDriver.payload(event);
            assertThat(payload.toString()).contains("\"cleared\"", "\"reason\":\"removed\"", "\"erased\":true");
            cleared.add(payload.path("entity").asText());
        }
        assertThat(cleared).containsExactly("gw/10", "gw/999");
    }

    @Test
    void shouldAdmitNewEntitiesBeforeTheForgottenOnesAreDeleted() throws Exception {
        forget("");
        for (int i = 0; i < TrackerDriver.MAX_ENTITIES; i++) {
            tracker.publish("new/" + i, tracker.fix(1, 1));
        }

        assertThat(remaining()).hasSize(TrackerDriver.MAX_ENTITIES).allMatch(id -> id.startsWith("new/"));
    }

    @Test
    void shouldMoveAnIncompleteRequestToAllPartitionsOfTheNextGeneration() {
        ForgetRequest request = new ForgetRequest("gw:1/", 57, /* erasesHistory= */ true);
        byte[] key = request.key().getBytes(UTF_8);

        assertThat(ForgetRequest.ofStored(request.key(), request.value())).isEqualTo(request);
        assertThat(StateMigration.partitionsOf(key, false, 3)).containsExactly(0, 1, 2);
        assertThat(StateMigration.partitionsOf(key, true, 3)).isEmpty();
    }
}
