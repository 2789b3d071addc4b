package io.hereabouts.tracker.rules;

import io.hereabouts.rules.event.SilenceRule;
import io.hereabouts.rules.store.RuleTimes;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.tracker.alarm.Alarm;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The names of the rules that do not apply yet, because a task is still reading publications from before they were
 * added. Such a rule does apply to an entity whose state already has it, as after the rules were lost and stored again.
 * Leaving a rule out therefore never ends a visit, a timer or an alarm. Immutable.
 */
public record PendingRules(Set<String> collections, Set<String> silenceRules, Set<String> alarms) {

    public static final PendingRules NONE = new PendingRules(Set.of(), Set.of(), Set.of());

    /** Returns the rules whose times pass a test. */
    public static PendingRules of(RuleTimes times, LongPredicate isPending) {
        return new PendingRules(
                times.namesOf(RuleTimes.COLLECTIONS, isPending),
                times.namesOf(RuleTimes.SILENCE, isPending),
                times.namesOf(RuleTimes.ALARMS, isPending));
    }

    /** Returns the silence rules that apply to an entity, whose state is null if it is new. */
    public List<SilenceRule> silenceRulesFor(@Nullable TrackedEntity stored, List<SilenceRule> all) {
        return silenceRules.isEmpty()
                ? all
                : all.stream()
                        .filter(rule -> !silenceRules.contains(rule.name()) || hasTimer(stored, rule.name()))
                        .toList();
    }

    /** Returns the alarms that apply to an entity, by name and in their order. The state is null for a new entity. */
    public Map<String, Alarm> alarmsFor(@Nullable TrackedEntity stored, Map<String, Alarm> all) {
        if (alarms.isEmpty()) {
            return all;
        }
        Map<String, Alarm> applying = new LinkedHashMap<>(all);
        applying.keySet().removeIf(name -> alarms.contains(name) && !hasAlarmTrack(stored, name));
        return applying;
    }

    private static boolean hasTimer(@Nullable TrackedEntity stored, String rule) {
        return stored != null
                && stored.getSilenceTimers().stream()
                        .anyMatch(timer -> timer.getRule().equals(rule));
    }

    private static boolean hasAlarmTrack(@Nullable TrackedEntity stored, String rule) {
        return stored != null
                && stored.getAlarmTracks().stream()
                        .anyMatch(track -> track.getRule().equals(rule));
    }
}
