package io.hereabouts.tracker;

import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.store.RulesFollower;
import io.hereabouts.rules.store.RulesInUse;
import io.hereabouts.rules.store.RulesVersion;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.tracker.rules.ReplacedRules;
import io.hereabouts.tracker.rules.RuleResolver;
import io.hereabouts.tracker.time.TrackerGroups;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the stored versions of the rules to the {@link RuleResolver}, and lets it keep each as {@link ReplacedRules}
 * until the trackers have processed the publications of its time. Times are epoch milliseconds. Not thread-safe.
 */
final class RuleChanges {

    private static final Logger LOG = LoggerFactory.getLogger(RuleChanges.class);

    private final RulesFollower stored;
    private final RuleResolver resolver;
    private final TrackerGroups groups;
    private final Supplier<TopicCatalogue> currentTopics;

    private RulesVersion resolved = RulesVersion.NONE;
    private boolean isStarting = true;
    private long loggedUntil;

    RuleChanges(
            RulesFollower stored, RuleResolver resolver, TrackerGroups groups, Supplier<TopicCatalogue> currentTopics) {
        this.stored = stored;
        this.resolver = resolver;
        this.groups = groups;
        this.currentTopics = currentTopics;
    }

    /** Calls {@link RuleResolver#update}. The first call begins with the versions that the backlog needs. */
    boolean update(RulesInUse wanted, Duration wait) throws WorldUnavailableException, InterruptedException {
        if (isStarting && stored.versions().size() > 1) {
            try {
                resolveReplaced(wanted, backlogSince());
            } catch (KafkaException e) {
                LOG.warn("Cannot find the start of the backlog, so the newest rules apply to all of it", e);
            }
        }
        isStarting = false;
        if (!resolver.update(wanted.rules(), wanted.times(), endOf(resolved), wait)) {
            return false;
        }
        resolved = wanted.version();
        return true;
    }

    /** A further change of the rules ends this step, so that a slow collection can be removed for good. */
    private void resolveReplaced(RulesInUse wanted, long since) throws WorldUnavailableException, InterruptedException {
        for (RulesVersion version : stored.versions().reversed()) {
            boolean isNeeded = version.number() > resolved.number()
                    && version.number() < wanted.version().number()
                    && endOf(version) > since;
            Optional<RulesInUse> earlier = isNeeded ? stored.parse(version) : Optional.empty();
            if (earlier.isPresent() && movingOf(earlier.get().rules()).equals(movingOf(wanted.rules()))) {
                if (!resolver.resolveReplaced(
                        earlier.get().rules(), earlier.get().times(), endOf(resolved), wanted.rules())) {
                    return;
                }
                resolved = version;
            }
        }
    }

    private static List<CollectionRule> movingOf(RuleSet rules) {
        return rules.collections().stream().filter(CollectionRule::isMoving).toList();
    }

    /**
     * Returns when the next version was stored; 0 if there is none. It is also 0 if a release before 5.0.0 has stored
     * that version, because its trackers have applied it at once, also to a backlog.
     */
    private long endOf(RulesVersion version) {
        return stored.versions().stream()
                .filter(each -> each.number() > version.number())
                .min(Comparator.comparingLong(RulesVersion::number))
                .filter(next -> next.earlierRules().isPresent())
                .map(RulesVersion::storedAt)
                .orElse(0L);
    }

    /** Releases the earlier versions that no tracker needs any more. {@link #update} must have succeeded. */
    void dropProcessed() throws InterruptedException {
        if (!resolver.rules().replaced().isEmpty()) {
            try {
                resolver.dropReplacedBefore(backlogSince());
                resolver.rules().replaced().forEach(this::logIfOld);
            } catch (KafkaException e) {
                LOG.debug("Cannot read the progress of the trackers; retrying", e);
            }
        }
    }

    private void logIfOld(ReplacedRules version) {
        if (version.until() > loggedUntil && MessageTime.isAhead(System.currentTimeMillis(), version.until())) {
            loggedUntil = version.until();
            LOG.info("The backlog up to {} is tested against earlier rules", Timestamps.format(loggedUntil));
        }
    }

    /** Returns a time before which all publications are processed; {@link Long#MAX_VALUE} if all are. */
    private long backlogSince() throws InterruptedException {
        TopicCatalogue topics = groups.oldest(currentTopics.get());
        return groups.hasProcessedAll(topics) ? Long.MAX_VALUE : groups.backlogSince(topics);
    }
}
