package io.hereabouts.history;

import io.hereabouts.model.topic.TopicFilter;
import java.util.List;

/**
 * Says how complete the state at a past time is; see {@link HistoryQueries#snapshot}. Immutable.
 *
 * @param periods the recorded periods within {@link SnapshotSelection#range}
 * @param topics the topic filters that are or were recorded
 * @param incomplete the number of entities that can lack older values or alarms, because they exceed a limit
 */
public record SnapshotCoverage(Coverage periods, List<TopicFilter> topics, int incomplete) {}
