package io.hereabouts.console.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.state.EventHistory.Event;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class EventHistoryTest {

    private static final long NOW = Instant.parse("2026-05-04T10:15:00Z").toEpochMilli();

    private final EventHistory history = new EventHistory();

    @Test
    void shouldListReplayedEventsByTheirOwnTimeWithoutDisplacingLiveEvents() {
        history.add(event("live", "2026-05-04T10:15:00Z"), NOW);
        for (int i = 0; i < EventHistory.CAPACITY; i++) {
            history.add(event("last-year", "2025-01-01T00:00:00Z").put("replayed", true), NOW + 1);
        }
        history.add(event("long-ago", "2015-01-01T00:00:00Z").put("replayed", true), NOW + 2);
        history.add(event("wrong-clock", "1970-01-01T00:00:00Z"), NOW + 3);

        assertThat(history.find(event -> true, Integer.MAX_VALUE))
                .hasSize(2 + EventHistory.CAPACITY)
                .extracting(Event::entity, Event::replayed)
                .startsWith(tuple("wrong-clock", false), tuple("live", false), tuple("last-year", true))
                .endsWith(tuple("long-ago", true));
    }

    @Test
    void shouldAttributeAnEventToTheRuleInItsTopicName() {
        history.add(event("van/7", "2026-05-04T10:15:00Z").put("collection", "schools"), NOW);
        history.add(
                event("van/7", "2026-05-04T10:15:00Z")
                        .put("collection", "schools")
                        .put("rule", "speeding"),
                NOW);

        assertThat(history.find(event -> true, 9)).extracting(Event::rule).containsExactly("speeding", "schools");
    }

    @Test
    void shouldFindTheEventsOfAQuietRuleBehindThoseOfABusyRule() {
        history.add(event("quiet", "2026-05-04T10:15:00Z").put("rule", "garages"), NOW);
        for (int i = 0; i < 5; i++) {
            history.add(event("bus/" + i, "2026-05-04T10:15:00Z").put("rule", "stops"), NOW);
        }

        assertThat(history.find(EventHistory.firstOfEachRule(2), 3))
                .extracting(Event::entity)
                .containsExactly("bus/4", "bus/3", "quiet");
    }

    @Test
    void shouldKeepTheDetailsOfAnEventButOnlyTheBeginningOfItsPayload() {
        ObjectNode exit =
                event("van/7", "2026-05-04T10:15:00Z").put("distance", 33.5).put("reason", "stale");
        exit.putObject("payload").put("note", "x".repeat(4_000));
        history.add(exit, NOW);

        assertThat(history.find(event -> true, 1))
                .extracting(Event::distance, Event::reason, Event::payload)
                .containsExactly(tuple(33.5, "stale", "{\"note\":\"" + "x".repeat(247) + "…"));
    }

    private static ObjectNode event(String entity, String time) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("event", "enter")
                .put("entity", entity)
                .put("time", time);
    }
}
