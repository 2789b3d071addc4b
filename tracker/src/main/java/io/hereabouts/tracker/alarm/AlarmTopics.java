package io.hereabouts.tracker.alarm;

import com.google.common.hash.Hashing;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.schemas.avro.AlarmTopic;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.tracker.message.Gaps;
import io.hereabouts.tracker.message.Report;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The topic names on which one rule has recently tested the messages of one entity, together with the topic name and
 * the time of the next message. Each topic name is a sequence of its own, because it may stand for a sensor of its own.
 * Topic names are stored as hashes, because they can be long. Times are epoch milliseconds. Immutable.
 *
 * @param current the hash of the next message's topic name
 * @param time the time of that message
 * @param hasDeviceTime false if that time is only the message's arrival
 */
record AlarmTopics(List<AlarmTopic> recent, int current, long time, boolean hasDeviceTime) {

    static final int MAX_TOPICS = 16;

    /** The number of intervals without a message after which the entity no longer uses a topic name. */
    private static final int MISSED_INTERVALS = 3;

    /** The interval of a topic name after its first message. Three of them outlast the pause of a daily sensor. */
    private static final long UNKNOWN_INTERVAL = Duration.ofHours(12).toMillis();

    /** The interval of a topic name that the rule has never tested. The entity may have left it long ago. */
    private static final long UNTESTED_INTERVAL = Duration.ofHours(1).toMillis();

    /** The first messages on a topic name show no interval if they come within this time, as when a device boots. */
    private static final long BURST = Duration.ofSeconds(10).toMillis();

    /** Returns the topic names of a rule's track, with a live message as the next one. */
    static AlarmTopics of(AlarmTrack track, Report report) {
        int topic = hashOf(report.topic());
        long time = report.timeAfter(track.getTime());
        boolean hasDeviceTime =
                report.reading().hasDeviceTime() && time == report.reading().time();
        // A track of version 3.0.0 has only one time for all topic names.
        List<AlarmTopic> recent = track.getTopics().isEmpty() && track.getTime() > 0
                ? List.of(new AlarmTopic(topic, track.getTime(), 0L, 0L, 0L))
                : track.getTopics();
        return new AlarmTopics(recent, topic, time, hasDeviceTime);
    }

    static int hashOf(String topic) {
        return Hashing.murmur3_32_fixed()
                .hashString(topic, StandardCharsets.UTF_8)
                .asInt();
    }

    /**
     * Returns whether the message is older than the last one on its topic name. A device time and a time of arrival
     * come from different clocks, so they are compared with a tolerance.
     */
    boolean isLate() {
        AlarmTopic last = find(current);
        if (last == null) {
            return false;
        }
        long sameClock = hasDeviceTime ? last.getDeviceTime() : last.getArrivalTime();
        return time < sameClock || MessageTime.isAhead(timeOf(last), time);
    }

    /** Returns whether the message has a device time, and is newer than all tested messages on its topic name. */
    boolean isNewest() {
        return hasDeviceTime && time > lastTime();
    }

    /**
     * Returns the time of the last message on the current topic name, or {@link Gaps#NO_MESSAGE}. If the topic name may
     * have been evicted, the result is the message's own time, so that no gap opens for duplicates to fall into.
     */
    long lastTime() {
        AlarmTopic last = find(current);
        if (last == null) {
            return recent.size() < MAX_TOPICS ? Gaps.NO_MESSAGE : time;
        }
        return timeOf(last);
    }

    static long timeOf(AlarmTopic topic) {
        return Math.max(topic.getDeviceTime(), topic.getArrivalTime());
    }

    /**
     * Returns whether the current topic name has replaced another one, as it does when a bus changes its route. Two
     * topic names that have been in use at the same time do not replace each other.
     */
    boolean hasStopped(int other) {
        AlarmTopic last = find(other);
        return last == null || hasStopped(last);
    }

    /** Returns whether a topic name had to make room for others. */
    boolean isEvicted(int other) {
        return recent.size() == MAX_TOPICS && find(other) == null;
    }

    /**
     * Like {@link #hasStopped(int)}, for the topic name of one of the entity's values. The rule may not have tested the
     * last message there, because another field was still unknown, or because the rule is newer.
     */
    boolean hasStopped(StatePayload value) {
        int other = hashOf(value.getTopic());
        long sent = value.getTime();
        AlarmTopic last = find(other);
        if (last == null) {
            return recent.size() == MAX_TOPICS || hasStopped(new AlarmTopic(other, sent, 0L, UNTESTED_INTERVAL, sent));
        }
        return hasStopped(
                new AlarmTopic(other, Math.max(sent, timeOf(last)), 0L, last.getInterval(), last.getInUseSince()));
    }

    private boolean hasStopped(AlarmTopic last) {
        boolean isNew = last.getInterval() < BURST && timeOf(last) - last.getInUseSince() < BURST;
        long own = isNew && !hasMovedBefore(last) ? UNKNOWN_INTERVAL : last.getInterval();
        return inUseSince() >= timeOf(last) && isPause(time - timeOf(last), Math.max(own, currentInterval()));
    }

    /**
     * Returns whether the entity has moved to this topic name from one that it has given up. A single message there is
     * then one more stage of its way, and not the first reading of a slow sensor.
     */
    private boolean hasMovedBefore(AlarmTopic topic) {
        return recent.size() == MAX_TOPICS
                || recent.stream()
                        .filter(each -> each.getHash() != current && timeOf(each) < timeOf(topic))
                        .anyMatch(each -> isPause(time - timeOf(each), each.getInterval()) && leadsToCurrent(each));
    }

    /**
     * Returns whether the messages of a topic name have gone on at their pace, on one topic name after the other, up to
     * the current one. If not, the topic name is that of a sensor which has paused.
     */
    private boolean leadsToCurrent(AlarmTopic first) {
        long interval = first.getInterval();
        long end = timeOf(first);
        for (AlarmTopic next : recent) {
            if (next.getHash() != current && timeOf(next) > end) {
                if (next.getInUseSince() < end || isPause(next.getInUseSince() - end, interval)) {
                    return false;
                }
                end = timeOf(next);
            }
        }
        return !isPause(inUseSince() - end, interval) && !isPause(interval, currentInterval());
    }

    private static boolean isPause(long millis, long interval) {
        return interval > 0 && millis > MISSED_INTERVALS * interval;
    }

    private long inUseSince() {
        AlarmTopic last = find(current);
        return last == null || isPause(time - timeOf(last), last.getInterval()) ? time : last.getInUseSince();
    }

    /** Returns the usual interval on the current topic name. It shrinks only gradually, so that bursts do not count. */
    private long currentInterval() {
        AlarmTopic last = find(current);
        if (last == null) {
            return 0;
        }
        return time > timeOf(last) ? Math.max(time - timeOf(last), last.getInterval() / 2) : last.getInterval();
    }

    /** Returns the topic names after the message, which must not be late. */
    List<AlarmTopic> after() {
        AlarmTopic last = Objects.requireNonNullElseGet(find(current), () -> new AlarmTopic(current, 0L, 0L, 0L, 0L));
        List<AlarmTopic> after = new ArrayList<>(recent);
        after.removeIf(topic -> topic.getHash() == current);
        after.add(new AlarmTopic(
                current,
                hasDeviceTime ? time : last.getDeviceTime(),
                hasDeviceTime ? last.getArrivalTime() : time,
                currentInterval(),
                inUseSince()));
        if (after.size() > MAX_TOPICS) {
            after.remove(0);
        }
        return after;
    }

    private @Nullable AlarmTopic find(int hash) {
        for (AlarmTopic topic : recent) {
            if (topic.getHash() == hash) {
                return topic;
            }
        }
        return null;
    }
}
