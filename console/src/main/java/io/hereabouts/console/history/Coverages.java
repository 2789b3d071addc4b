package io.hereabouts.console.history;

import io.hereabouts.console.state.LatestState;
import io.hereabouts.history.Coverage;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StatePayload;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds out how completely the messages that a request asks for are recorded. Thread-safe. */
record Coverages(LatestState state) {

    Coverage ofPositions(HistoryQueries history, @Nullable EntityId entity, HistoryParameters parameters)
            throws HistoryException {
        return history.positionCoverage(entity, topicNames(entity, parameters), parameters.range(), parameters.now());
    }

    Coverage ofReadings(HistoryQueries history, @Nullable EntityId entity, HistoryParameters parameters)
            throws HistoryException {
        return history.messageCoverage(entity, topicNames(entity, parameters), parameters.range(), parameters.now());
    }

    /** Returns the topic names that a request concerns, or none if they are unknown. */
    private List<String> topicNames(@Nullable EntityId entity, HistoryParameters parameters) {
        TopicFilter topic = parameters.topic();
        List<String> topics = List.of();
        if (topic != null && topic.value().matches("[^+#]*")) {
            topics = List.of(topic.value());
        } else if (entity != null) {
            topics = state.lastPayloads(entity).stream()
                    .map(StatePayload::getTopic)
                    .filter(name -> topic == null || topic.matches(name))
                    .toList();
        }
        return topics;
    }
}
