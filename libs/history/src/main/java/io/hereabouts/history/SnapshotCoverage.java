package io.hereabouts.history;

import io.hereabouts.model.topic.TopicFilter;
import java.util.List;

/**
 * Says how complete the state at a past time is; see {@link HistoryQueries#snapshot}. Immutable.
 *
 * @param periods the recorded periods within {@link SnapshotSelection#range}
 * @param readings the same without the periods in which only positions were recorded, although a rule now wants more
 * @param topics the topic filters that are or were recorded
 * @param incomplete the number of entities that can lack older values or alarms, because they exceed a limit
 */
public record SnapshotCoverage(Coverage periods, Coverage readings, List<TopicFilter> topics, int incomplete) {}
