package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.RetainedRecord.kept;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class RetainedLookupsTest {

    private static final long GRACE = 1_000;
    private static final NeighborhoodId NORTH = NeighborhoodId.of("1".repeat(32));
    private static final NeighborhoodId SOUTH = NeighborhoodId.of("2".repeat(32));
    private static final TopicPartition RETAINED = new TopicPartition("retained", 0);
    private static final TopicPartition FILTERS = new TopicPartition("filters", 0);
    private static final Subscription.Options OPTIONS = new Subscription.Options(1, false, false, 0, null);
    private static final Subscription PLAIN = Subscription.plain("c", SubscribedFilter.parse("a"), OPTIONS);

    /** The records that are in Kafka and not read yet. Reading a record runs its task. */
    private static final class Log {
        final Deque<Runnable> unread = new ArrayDeque<>();
        long position;

        long end() {
            return position + unread.size();
        }

        void read() {
            unread.remove().run();
            position++;
        }
    }

    private final class ScriptedSource implements RetainedLookups.Source, Membership {
        final Map<NeighborhoodId, Set<String>> read = new HashMap<>();
        Set<NeighborhoodId> followed = new HashSet<>();
        int requests;
        boolean isDown;

        @Override
        public Map<TopicPartition, Long> retainedEnds() {
            requests++;
            if (isDown) {
                throw new KafkaException("down");
            }
            return Map.of(RETAINED, retained.end());
        }

        @Override
        public Map<TopicPartition, Long> allEnds() {
            Map<TopicPartition, Long> ends = new HashMap<>(retainedEnds());
            ends.put(FILTERS, filters.end());
            return ends;
        }

        @Override
        public boolean hasReached(Map<TopicPartition, Long> ends) {
            return retained.position >= ends.getOrDefault(RETAINED, 0L)
                    && filters.position >= ends.getOrDefault(FILTERS, 0L);
        }

        @Override
        public void follow(Set<NeighborhoodId> neighborhoods) {
            followed = new HashSet<>(neighborhoods);
        }

        @Override
        public void add(NeighborhoodId neighborhood) {
            followed.add(neighborhood);
        }

        @Override
        public boolean contains(NeighborhoodId neighborhood, String entity) {
            return of(neighborhood).contains(entity);
        }

        @Override
        public List<Set<String>> slices(NeighborhoodId neighborhood, Predicate<SourcePosition> test) {
            return List.of(of(neighborhood));
        }

        @Override
        public int count(NeighborhoodId neighborhood) {
            return of(neighborhood).size();
        }

        @Override
        public Set<String> of(NeighborhoodId neighborhood) {
            return followed.contains(neighborhood) ? read.getOrDefault(neighborhood, Set.of()) : Set.of();
        }
    }

    private long now;
    private final Log retained = new Log();
    private final Log filters = new Log();
    private final ScriptedSource source = new ScriptedSource();
    private final RetainedTable table = new RetainedTable(1_000_000);
    private final RetainedFeed feed = new RetainedFeed(table, source, GRACE, () -> Instant.ofEpochMilli(this.now));
    private final RetainedLookups lookups =
            new RetainedLookups(source, table, feed, () -> Instant.ofEpochMilli(now), GRACE);

    @Test
    void shouldSearchWhenEverythingRetainedBeforeTheLookupIsRead() throws InterruptedException {
        retain("car");
        RetainedLookup first = submit(PLAIN, false);
        RetainedLookup concurrent = submit(PLAIN, false);
        advance();
        retain("bus");
        RetainedLookup later = submit(PLAIN, false);
        advance();
        assertThat(first.result()).isNotDone();
        assertThat(lookups.acceptsLookups()).isFalse();

        read(retained);
        assertThat(found(first)).containsExactly("car");
        assertThat(found(concurrent)).containsExactly("car");
        assertThat(source.requests).isEqualTo(1);
        advance();
        assertThat(later.result()).isNotDone();

        read(retained);
        assertThat(found(later)).containsExactly("car", "bus");
        assertThat(lookups.isWaiting()).isFalse();
    }

    @Test
    void shouldWaitForMembersOnlyIfTheyCanChangeTheResult() throws InterruptedException {
        retainAndRead("car", "bus");
        resolve(NORTH, "car");
        RetainedLookup near = submit(in(NORTH, "a"), false);
        advance();
        RetainedLookup plain = submit(PLAIN, false);
        RetainedLookup unmatched = submit(in(NORTH, "b"), false);
        advance();

        assertThat(found(plain)).containsExactly("car", "bus");
        assertThat(found(unmatched)).isEmpty();
        assertThat(near.result()).isNotDone();
        read(filters);
        assertThat(found(near)).containsExactly("car");
    }

    @Test
    void shouldAddNoNeighborhoodWhileMembersAreLoading() throws InterruptedException {
        retainAndRead("car", "bus");
        resolve(NORTH, "car");
        RetainedLookup north = submit(in(NORTH, "a"), false);
        advance();
        resolve(SOUTH, "bus");
        RetainedLookup south = submit(in(SOUTH, "a"), true);
        lookups.follow(Set.of(NORTH, SOUTH));
        advance();
        assertThat(source.followed).containsExactly(NORTH);

        read(filters);
        advance();
        assertThat(found(north)).containsExactly("car");
        assertThat(south.result()).isNotDone();
        read(filters);
        assertThat(found(south)).containsExactly("bus");
    }

    @Test
    void shouldFollowMembersOnlyWhileAMessageIsRetained() throws InterruptedException {
        lookups.follow(Set.of(NORTH, NeighborhoodId.EVERYWHERE));
        advance();
        assertThat(source.followed).isEmpty();

        retainAndRead("car");
        assertThat(source.followed).containsExactly(NORTH);
        lookups.follow(Set.of(SOUTH));
        advance();
        assertThat(source.followed).containsExactly(SOUTH);

        table.forget(new RetainedKey("a", "car"));
        advance();
        assertThat(source.followed).isEmpty();
    }

    @Test
    void shouldSendTheFirstRetainedMessageToALookupInItsGracePeriod() throws InterruptedException {
        resolve(NORTH, "car");
        RetainedLookup expired = submit(in(NORTH, "a"), false);
        advance();
        now += GRACE;
        RetainedLookup recent = submit(in(NORTH, "a"), false);
        advance();
        assertThat(found(recent)).isEmpty();
        assertThat(expired.requests().get(0).searchNumber).isZero();

        retainAndRead("car");
        read(filters);

        assertThat(feed.due(each -> true)).flatMap(RetainedCandidate::requests).isEqualTo(recent.requests());
    }

    @Test
    void shouldEndAResumingLookupWhoseLastMatchHasGone() throws InterruptedException {
        retainAndRead("car");
        resolve(NORTH, "car");
        submit(in(NORTH, "a"), false);
        advance();
        RetainedLookup resuming = submit(in(SOUTH, "a"), true);
        advance();

        table.forget(new RetainedKey("a", "car"));
        read(filters);
        now += GRACE;
        advance();

        assertThat(found(resuming)).isEmpty();
    }

    @Test
    void shouldNotSendASnapshotTwiceWhenASessionResumesWhileTheReaderLags() throws InterruptedException {
        lookups.follow(Set.of(SOUTH));
        retainAndRead("car", "bus");
        resolve(NORTH, "car");
        resolve(SOUTH, "bus");

        RetainedLookup resuming = submit(in(NORTH, "a"), true);
        advance();
        read(filters);
        read(filters);

        assertThat(found(resuming)).containsExactly("car");
        assertThat(sentOnEntry()).containsExactly("bus");
    }

    @Test
    void shouldSendARestoredSubscriptionOnlyTheEntitiesThatEnterLater() throws InterruptedException {
        lookups.follow(Set.of(SOUTH));
        retainAndRead("car", "bus", "tram");
        resolve(NORTH, "car");
        resolve(NORTH, "bus");

        lookups.follow(Set.of(SOUTH, NORTH));
        advance();
        resolve(NORTH, "tram");
        // One poll returns records from before and after the end offsets.
        filters.read();
        filters.read();
        read(filters);

        assertThat(sentOnEntry()).containsExactly("tram");
    }

    @Test
    void shouldSendTheFirstRetainedMessageOfAnEntityThatEntersBeforeTheReaderHasReadIt() throws InterruptedException {
        lookups.follow(Set.of(NORTH));
        advance();
        resolve(NORTH, "bus");
        retain("bus");
        retain("car");
        resolve(NORTH, "car");

        retained.read();
        read(retained);
        read(filters);
        read(filters);

        assertThat(sentOnEntry())
                .as("the edge loop skips what has arrived live")
                .containsExactly("bus", "car");
    }

    @Test
    void shouldTakeNoMemberForAnEntryAfterARestart() throws InterruptedException {
        retain("car");
        retained.read();
        now = RetainedRecord.APPENDED_AT + 1;
        resolve(NORTH, "car");

        lookups.follow(Set.of(NORTH));
        advance();
        read(filters);

        assertThat(sentOnEntry()).isEmpty();
    }

    @Test
    void shouldLoseNoLookupWhileKafkaIsDown() throws InterruptedException {
        retainAndRead("car");
        RetainedLookup lookup = submit(PLAIN, true);
        source.isDown = true;
        assertThatThrownBy(this::advance).isInstanceOf(KafkaException.class);

        source.isDown = false;
        advance();

        assertThat(found(lookup)).containsExactly("car");
    }

    private static Subscription in(NeighborhoodId neighborhood, String filter) {
        return new Subscription(
                "c", TopicFilter.parse(filter), ShareName.NONE, Constraint.of("n", neighborhood, "{}"), OPTIONS);
    }

    private RetainedLookup submit(Subscription subscription, boolean resumes) {
        var lookup = new RetainedLookup(
                List.of(new RetainedRequest(subscription, false)), resumes, new CompletableFuture<>());
        lookups.submit(lookup);
        return lookup;
    }

    private void retain(String entity) {
        Retained message = kept("a", entity, retained.end());
        retained.unread.add(() -> {
            table.put(message);
            feed.changed(message, /* before= */ null);
        });
    }

    private void retainAndRead(String... entities) throws InterruptedException {
        for (String entity : entities) {
            retain(entity);
            read(retained);
        }
    }

    /** Appends a slice that adds an entity to a neighborhood. */
    private void resolve(NeighborhoodId neighborhood, String entity) {
        filters.unread.add(() -> {
            source.read.computeIfAbsent(neighborhood, first -> new HashSet<>()).add(entity);
            if (source.followed.contains(neighborhood)) {
                lookups.entered(neighborhood, Set.of(entity), FILTERS, filters.position);
            }
        });
    }

    /**
     * Returns the entities whose retained messages go to all subscriptions of a neighborhood that they have entered.
     */
    private List<String> sentOnEntry() {
        return feed.due(each -> true).stream()
                .filter(candidate -> !candidate.neighborhoods().isEmpty())
                .map(candidate -> candidate.retained().key().entity())
                .toList();
    }

    private void read(Log log) throws InterruptedException {
        log.read();
        advance();
    }

    private void advance() throws InterruptedException {
        lookups.advance(each -> true);
    }

    private static List<String> found(RetainedLookup lookup) {
        assertThat(lookup.result()).isCompleted();
        return lookup.result().join().matches().values().stream()
                .flatMap(List::stream)
                .map(each -> each.key().entity())
                .toList();
    }
}
