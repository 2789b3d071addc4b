package io.hereabouts.connectors.source.feed;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.util.concurrent.Uninterruptibles;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.FeedListing.UnusableException;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.MissingItems.Extent;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.store.RulesFollower;
import io.hereabouts.runtime.fetch.FetchException;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.fetch.PagedFetch;
import io.hereabouts.runtime.fetch.PagedFetch.Answer;
import io.hereabouts.runtime.fetch.PagesInMemory;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls an HTTP feed on a thread of its own, and keeps the published items equal to those that the feed has last
 * listed. While the feed fails, nothing is published or removed, so its items age. Thread-safe.
 */
final class FeedSource implements Connector {

    private static final Logger LOG = LoggerFactory.getLogger(FeedSource.class);

    private static final HttpResource.Limits LIMITS = new HttpResource.Limits(32 << 20, Duration.ofSeconds(60));
    private static final Duration KAFKA_RETRY = Duration.ofSeconds(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /**
     * The last usable answer.
     *
     * @param time when the feed has last confirmed the answer, in milliseconds since 1970
     * @param kept the published items that the answer lacks, but does not remove
     */
    private record Poll(RowMapping mapping, FeedListing listing, Answer answer, long time, Set<RetainedKey> kept) {

        FeedListing toApply() {
            return listing.keeping(kept.stream().map(RetainedKey::entity).collect(Collectors.toSet()));
        }
    }

    private final FeedSourceConfig config;
    private final FeedWriter writer;
    private final RulesFollower rules;
    private final FeedEntityCheck entityCheck;
    private final PollSchedule schedule;
    private final MissingItems missing = new MissingItems();
    private final Counter polls;
    private final Counter failedPolls;
    private final Counter published;
    private final Counter changed;
    private final Counter removed;
    private final Counter bad;
    private final Thread thread = DaemonThreads.named("hereabouts-feed").newThread(this::run);
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private final Semaphore ruleChanges = new Semaphore(0);
    private volatile @Nullable Poll last;
    private volatile @Nullable String feedProblem = "waiting for the first answer";
    private volatile @Nullable String kafkaProblem = "publishing the first answer";
    private volatile boolean isFrozen;
    private boolean isReported;
    private boolean isFailing;
    private boolean hasWarnedOfAreas;
    private List<String> ruleWarnings = List.of();

    private FeedSource(
            FeedSourceConfig config,
            FeedWriter writer,
            RulesFollower rules,
            FeedEntityCheck entityCheck,
            MeterRegistry metrics) {
        this.config = config;
        this.writer = writer;
        this.rules = rules;
        this.entityCheck = entityCheck;
        this.schedule = new PollSchedule(config.every());
        this.polls = metrics.counter("hereabouts.source.feed.polls", "outcome", "ok");
        this.failedPolls = metrics.counter("hereabouts.source.feed.polls", "outcome", "failed");
        this.published = metrics.counter("hereabouts.source.published");
        this.changed = metrics.counter("hereabouts.source.feed.items", "outcome", "changed");
        this.removed = metrics.counter("hereabouts.source.feed.items", "outcome", "removed");
        this.bad = metrics.counter("hereabouts.source.feed.items", "outcome", "bad");
    }

    static FeedSource launch(
            FeedSourceConfig config,
            FeedWriter writer,
            RulesFollower rules,
            FeedEntityCheck entityCheck,
            MeterRegistry metrics) {
        FeedSource source = new FeedSource(config, writer, rules, entityCheck, metrics);
        Gauge.builder("hereabouts.source.feed.up", () -> source.isUp() ? 1 : 0).register(metrics);
        Gauge.builder("hereabouts.source.feed.listed", source::listed).register(metrics);
        rules.onChange(source.ruleChanges::release);
        source.thread.start();
        return source;
    }

    /** A freeze does not count while Kafka fails, because a feed that is down silences the alert on readiness. */
    private boolean isUp() {
        return feedProblem == null && (!isFrozen || kafkaProblem != null);
    }

    private void run() {
        try (rules;
                entityCheck;
                writer) {
            while (true) {
                Duration wait = poll();
                long nextPoll = System.nanoTime() + wait.toNanos();
                do {
                    Poll usable = feedProblem == null ? last : null;
                    long untilDue = usable == null ? Long.MAX_VALUE : MILLISECONDS.toNanos(publish(usable));
                    var _ = ruleChanges.tryAcquire(Math.min(untilDue, nextPoll - System.nanoTime()), NANOSECONDS);
                } while (nextPoll - System.nanoTime() > 0);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } catch (ConnectorException e) {
            end.complete(config.feed() + ": " + e.getMessage());
        } catch (RuntimeException | Error e) {
            end.complete(CriticalThreads.died(e));
        }
    }

    /** Fetches and maps the feed. Returns the time until the next poll. */
    private Duration poll() throws ConnectorException, InterruptedException {
        Poll before = last;
        try {
            PagesInMemory store = new PagesInMemory();
            Answer answer = PagedFetch.run(
                    config.feed(), before == null ? Map.of() : before.answer.conditions(), LIMITS, store);
            long now = System.currentTimeMillis();
            if (before != null && answer.pages() == 0) {
                accept(before.mapping, before.listing, before.answer, now);
            } else {
                List<byte[]> pages = store.first(answer.pages());
                RowMapping mapping = before != null ? before.mapping : config.mapping();
                mapping = mapping != null ? mapping : ReadyMappings.fitting(pages.get(0), now, config.out());
                Set<String> badBefore = before == null ? Set.of() : before.listing.keptEntities();
                accept(mapping, FeedListing.of(mapping, pages, answer.charset(), badBefore, now), answer, now);
                schedule.onAnswer(pages.get(0));
            }
        } catch (FetchException e) {
            return fail(e.getMessage(), e.retryAfter());
        } catch (UnusableException e) {
            return fail("the answer is unusable: " + e.getMessage(), Duration.ZERO);
        } catch (ConnectorException noRuleFits) {
            // If a rule has fitted before a restart, this answer is probably an error message.
            if (writer.published().isEmpty()) {
                throw noRuleFits;
            }
            return fail("no ready rule fits the answer", Duration.ZERO);
        }
        feedProblem = null;
        isFailing = false;
        isReported = false;
        return schedule.afterSuccess();
    }

    private void accept(RowMapping mapping, FeedListing listing, Answer answer, long now) throws UnusableException {
        Poll before = last;
        if (answer.whyIncomplete() != null && (before == null || before.answer.whyIncomplete() == null)) {
            LOG.warn(
                    "The answer of {} is incomplete, so the source removes nothing: {}. Ask for a larger page, or"
                            + " for fewer items",
                    config.feed(),
                    answer.whyIncomplete());
        }
        if (listing.areaAsPoint() != null && !hasWarnedOfAreas) {
            hasWarnedOfAreas = true;
            LOG.warn(
                    "The mapping turns areas into points. To tell everybody in an area or within 5 km of it, use this"
                            + " line in --mapping: geofence: {geometry: {}, distance: 5000}",
                    listing.areaAsPoint());
        }
        Set<RetainedKey> kept = missing.onPoll(writer.published().keys(), listing, Extent.of(answer), now);
        last = new Poll(mapping, listing, answer, now, kept);
        entityCheck.offer(listing);
    }

    private Duration fail(@Nullable String problem, Duration retryAfter) {
        if (isFailing && !Objects.equals(problem, feedProblem)) {
            LOG.warn("The feed at {} now fails for another reason: {}", config.feed(), problem);
        }
        isFailing = true;
        feedProblem = String.valueOf(problem);
        failedPolls.increment();
        return schedule.afterFailure(retryAfter);
    }

    /** Publishes what has changed or is due. Returns the milliseconds after which this must be repeated. */
    private long publish(Poll poll) throws ConnectorException, InterruptedException {
        long now = System.currentTimeMillis();
        Freshness freshness = Freshness.of(rules.current().rules());
        warnOnce(freshness.warnings(poll.listing, schedule.interval()));
        try {
            FeedChanges changes = writer.apply(poll.toApply(), poll.mapping, freshness, poll.time, now);
            published.increment(changes.updates().size());
            changed.increment(changes.items(FeedMark.CHANGE).size());
            removed.increment(changes.removed().size());
            reportFreeze(poll.listing);
            if (!isReported) {
                report(poll, changes);
            }
            kafkaProblem = null;
            return writer.published().nextRefresh(poll.listing, freshness, poll.time, now) - System.currentTimeMillis();
        } catch (SinkFailedException e) {
            kafkaProblem = e.getMessage();
            return KAFKA_RETRY.toMillis();
        }
    }

    private void reportFreeze(FeedListing listing) {
        boolean wasFrozen = isFrozen;
        isFrozen = writer.published().feed().isFrozen();
        if (isFrozen && !wasFrozen) {
            LOG.warn(
                    "The feed at {} seems frozen, because its time has stayed at {}. Its items age and become silent."
                            + " If the feed only changes seldom, give a --mapping without 'time'",
                    config.feed(),
                    Timestamps.format(listing.time().orElseThrow()));
        } else if (wasFrozen && !isFrozen) {
            LOG.warn("The feed at {} is no longer frozen", config.feed());
        }
    }

    private void warnOnce(List<String> warnings) {
        warnings.stream().filter(warning -> !ruleWarnings.contains(warning)).forEach(LOG::warn);
        ruleWarnings = warnings;
    }

    private void report(Poll poll, FeedChanges changes) {
        FeedListing listing = poll.listing;
        long expired = listing.items().values().stream()
                .filter(item -> PublishedItems.hasEnded(item, poll.time))
                .count();
        isReported = true;
        bad.increment(listing.bad());
        polls.increment();
        config.out()
                .accept(Timestamps.format(poll.time) + " listed " + listed() + ", changed "
                        + changes.items(FeedMark.CHANGE).size() + ", removed "
                        + changes.removed().size() + ", bad " + listing.bad()
                        + (listing.firstProblem() == null ? "" : " (" + listing.firstProblem() + ")")
                        + (changes.goneBack() == 0 ? "" : ", time gone back " + changes.goneBack())
                        + ", without position " + listing.countWithoutPosition()
                        + (expired == 0 ? "" : ", expired " + expired)
                        + (poll.kept.isEmpty() ? "" : ", missing but kept " + poll.kept.size())
                        + (poll.answer.whyIncomplete() == null ? "" : "; the answer is incomplete")
                        + (writer.published().feed().isOld() ? "; the feed's time is old, so its items age" : "")
                        + schedule.longerTtl()
                                .map(ttl -> "; the feed's ttl delays the next poll by " + ttl.toSeconds() + " s")
                                .orElse(""));
    }

    private int listed() {
        Poll poll = last;
        return poll == null ? 0 : poll.listing.items().size() + poll.listing.bad();
    }

    @Override
    public String summary() {
        return "feed at " + config.feed() + " as " + config.id();
    }

    @Override
    public List<Dependency> dependencies() {
        return List.of(new Dependency(
                "the feed at " + config.feed(),
                () -> Stream.ofNullable(feedProblem).toList()));
    }

    @Override
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(end.getNow(null)).or(rules::dead);
    }

    @Override
    public List<String> notReady() {
        String problem = feedProblem;
        return problem == null ? Stream.ofNullable(kafkaProblem).toList() : List.of(config.feed() + ": " + problem);
    }

    @Override
    public void close() {
        thread.interrupt();
        Uninterruptibles.joinUninterruptibly(thread, CLOSE_TIMEOUT);
    }
}
