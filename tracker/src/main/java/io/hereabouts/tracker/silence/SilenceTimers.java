package io.hereabouts.tracker.silence;

import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import com.google.common.collect.Iterables;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.SilenceRule;
import io.hereabouts.schemas.avro.LiveTopic;
import io.hereabouts.schemas.avro.SilenceTimer;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The timers of one entity for the silence rules, and the topic names on which the entity has published live. The topic
 * names let a rule that is added or changed later watch an entity that will never publish again. An instance is a
 * working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not thread-safe.
 */
public final class SilenceTimers {

    /** The limit for the entity's own topic names. Those of live results are kept for as long as their values. */
    private static final int MAX_TOPICS = 8;

    /** The age in milliseconds beyond which version 2.0.0 took a publication for replayed history. */
    private static final long VERSION_2_MAX_LIVE_AGE = Duration.ofHours(1).toMillis();

    /** The topic name in the timer of a member that has not published on the rule's topic filter. */
    private static final String NO_TOPIC = "";

    private final String entity;
    private final List<SilenceRule> rules;
    private final Map<String, Set<String>> membersByRule;
    private final long now;
    private final List<LiveTopic> topics = new ArrayList<>();
    private final List<SilenceTimer> timers = new ArrayList<>();
    private boolean changed;

    /**
     * Creates a working copy of the stored timers, without those that the current rules no longer define.
     *
     * @param stored the stored state, or null for a new entity
     * @param rules the silence rules of the document that apply to the entity already
     * @param now the time at which the entity joins the rules that have it as a new member
     */
    public SilenceTimers(
            String entity,
            @Nullable TrackedEntity stored,
            RuleSet document,
            List<SilenceRule> rules,
            Map<String, Set<String>> membersByRule,
            long now) {
        this.entity = entity;
        this.rules = rules;
        this.membersByRule = membersByRule;
        this.now = now;
        if (stored != null) {
            if (stored.getLiveTopics() != null) {
                topics.addAll(stored.getLiveTopics());
            } else {
                estimateLiveTopics(stored).forEach(this::remember);
            }
            timers.addAll(stored.getSilenceTimers());
            // Without stored rules, as after the loss of their Kafka topic, the timers are kept.
            changed = !document.equals(RuleSet.NONE) && timers.removeIf(this::hasNoRule);
        }
    }

    /**
     * Estimates the live topic names for a record of version 2.0.0, which did not store them. The timers are preferred,
     * because a payload does not say when it arrived, and too late a time would make a silent entity resume.
     */
    private static List<LiveTopic> estimateLiveTopics(TrackedEntity stored) {
        if (!stored.getSilenceTimers().isEmpty()) {
            return stored.getSilenceTimers().stream()
                    .map(timer -> new LiveTopic(timer.getTopic(), timer.getLastHeard()))
                    .sorted(Comparator.comparingLong(LiveTopic::getLastHeard))
                    .toList();
        }
        return stored.getPayloads().stream()
                .filter(payload -> stored.getLastHeard() - payload.getTime() <= VERSION_2_MAX_LIVE_AGE)
                .map(payload -> new LiveTopic(payload.getTopic(), stored.getLastHeard()))
                .toList();
    }

    private @Nullable SilenceRule ruleNamed(String name) {
        for (SilenceRule rule : rules) {
            if (rule.name().equals(name)) {
                return rule;
            }
        }
        return null;
    }

    private boolean hasNoRule(SilenceTimer timer) {
        SilenceRule rule = ruleNamed(timer.getRule());
        return rule == null
                || !watches(rule)
                || !(isHeard(timer) ? rule.topic().matches(timer.getTopic()) : rule.entities() != null);
    }

    /**
     * Returns whether a rule applies to this entity. A rule whose members are not known yet keeps those that it had.
     */
    private boolean watches(SilenceRule rule) {
        if (rule.entities() == null) {
            return true;
        }
        Set<String> members = membersByRule.get(rule.name());
        return members == null ? indexOf(rule) >= 0 : members.contains(entity);
    }

    public boolean isWatchedMember() {
        return rules.stream().anyMatch(rule -> rule.entities() != null && watches(rule));
    }

    /** Returns whether a publication has started a timer. Otherwise it has run since the entity joined the rule. */
    private static boolean isHeard(SilenceTimer timer) {
        return !timer.getTopic().equals(NO_TOPIC);
    }

    /** Returns whether the entity has ever published live. */
    public boolean isEntityLive() {
        return !topics.isEmpty();
    }

    /** Returns whether the entity has itself published live. The results of aggregates do not count. */
    public boolean hasOwnLiveMessages() {
        return !Iterables.all(topics, SilenceTimers::isResult);
    }

    /** Forgets that a topic name has had live publications. */
    public void forget(String topic) {
        topics.removeIf(known -> known.getTopic().equals(topic));
    }

    /**
     * Stops waiting for publications on a topic name. A timer goes on if its rule matches another topic name of the
     * entity. A silence that has been reported lasts until the entity resumes.
     */
    public void stopWatching(String topic) {
        forget(topic);
        timers.removeIf(timer -> timer.getTopic().equals(topic) && !timer.getSilent() && !watchesAnyTopic(timer));
    }

    private boolean watchesAnyTopic(SilenceTimer timer) {
        SilenceRule rule = ruleNamed(timer.getRule());
        return rule != null && topics.stream().anyMatch(known -> rule.topic().matches(known.getTopic()));
    }

    /**
     * Records a live publication, and restarts the timer of each rule that matches its topic name.
     *
     * @param fix the location for the events; null if the entity has none
     */
    public List<TrackerEvent> onLivePublication(String topic, long appendedAt, @Nullable StateFix fix) {
        LiveTopic heard = new LiveTopic(topic, appendedAt);
        remember(heard);
        return ofEach(
                rules, rule -> rule.topic().matches(topic) && watches(rule) ? restart(rule, heard, fix) : List.of());
    }

    private void remember(LiveTopic heard) {
        topics.removeIf(known -> known.getTopic().equals(heard.getTopic()));
        topics.add(heard);
        Predicate<LiveTopic> isSameKind = known -> isResult(known) == isResult(heard);
        if (Iterables.size(Iterables.filter(topics, isSameKind::test))
                > (isResult(heard) ? Values.MAX_TOPICS : MAX_TOPICS)) {
            topics.remove(Iterables.indexOf(topics, isSameKind::test));
        }
    }

    private static boolean isResult(LiveTopic known) {
        return TrackerTopics.isAggregate(known.getTopic());
    }

    /**
     * Starts or postpones the timer of each rule that matches an earlier publication which it has not yet counted.
     * Without such a publication, the timer of a rule that has the entity as a member starts now.
     */
    public List<TrackerEvent> reconcile(@Nullable StateFix fix) {
        List<TrackerEvent> events = new ArrayList<>();
        for (SilenceRule rule : rules) {
            if (!watches(rule)) {
                continue;
            }
            for (LiveTopic heard : topics) {
                int index = indexOf(rule);
                if ((index < 0 || heard.getLastHeard() > timers.get(index).getLastHeard())
                        && rule.topic().matches(heard.getTopic())) {
                    events.addAll(restart(rule, heard, fix));
                }
            }
            if (rule.entities() != null && indexOf(rule) < 0) {
                events.addAll(restart(rule, new LiveTopic(NO_TOPIC, now), fix));
            }
        }
        return events;
    }

    private List<TrackerEvent> restart(SilenceRule rule, LiveTopic heard, @Nullable StateFix fix) {
        int index = indexOf(rule);
        SilenceTimer after = new SilenceTimer(rule.name(), heard.getLastHeard(), heard.getTopic(), /* silent= */ false);
        changed = true;
        if (index < 0) {
            timers.add(after);
            return List.of();
        }
        SilenceTimer before = timers.set(index, after);
        return before.getSilent() ? List.of(eventOf(EventKind.RESUMED, before, heard.getLastHeard(), fix)) : List.of();
    }

    private TrackerEvent eventOf(EventKind kind, SilenceTimer before, long time, @Nullable StateFix fix) {
        TrackerEvent event = TrackerEvent.ofRule(kind, entity, before.getRule(), before.getLastHeard(), time, fix);
        if (!isHeard(before)) {
            event.payload().put("neverHeard", true);
        }
        return event;
    }

    private int indexOf(SilenceRule rule) {
        for (int index = 0; index < timers.size(); index++) {
            if (timers.get(index).getRule().equals(rule.name())) {
                return index;
            }
        }
        return -1;
    }

    /**
     * Returns a {@code silent} event for each timer that has elapsed by the end of the uptime. The caller must already
     * have applied all publications up to that time.
     */
    public List<TrackerEvent> fire(Uptime uptime, @Nullable StateFix fix) {
        List<TrackerEvent> events = new ArrayList<>();
        for (ListIterator<SilenceTimer> all = timers.listIterator(); all.hasNext(); ) {
            SilenceTimer timer = all.next();
            long due = due(timer, uptime);
            if (due <= uptime.until()) {
                events.add(eventOf(EventKind.SILENT, timer, due, fix));
                all.set(new SilenceTimer(timer.getRule(), timer.getLastHeard(), timer.getTopic(), /* silent= */ true));
                changed = true;
            }
        }
        return events;
    }

    /** Returns when the next timer is due; {@link Uptime#NEVER} if none is running. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (SilenceTimer timer : timers) {
            next = Math.min(next, due(timer, uptime));
        }
        return next;
    }

    private long due(SilenceTimer timer, Uptime uptime) {
        SilenceRule rule = ruleNamed(timer.getRule());
        return rule == null || timer.getSilent() ? Uptime.NEVER : uptime.due(timer.getLastHeard(), rule.afterMillis());
    }

    /** Returns the names of the current rules according to which the entity is silent. */
    public List<String> silentRules() {
        return timers.stream()
                .filter(timer -> timer.getSilent() && !hasNoRule(timer))
                .map(SilenceTimer::getRule)
                .toList();
    }

    public boolean hasChanged() {
        return changed;
    }

    public List<SilenceTimer> timers() {
        return timers;
    }

    public List<LiveTopic> liveTopics() {
        return topics;
    }
}
