package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.RetainedRecord.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how expired messages are skipped and deleted, on one partition of {@code retained} in memory. */
class RetainedLogTest {

    private static final RetainedKey KEY = new RetainedKey("a", "e");
    private static final TopicPartition PARTITION = new TopicPartition("retained", 0);
    private static final long NOW = 60_000;
    private static final long EXPIRED = 1;
    private static final long LIVE = 3_600;

    private final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    private final RetainedTable table = new RetainedTable(1_000_000);
    private final RetainedLog log = new RetainedLog(table, reason -> {});
    private final RetainedFeed feed =
            new RetainedFeed(table, new NoMembers(), 0, InstantSource.fixed(Instant.ofEpochMilli(NOW)));
    private final ExpiredBacklog backlog = new ExpiredBacklog(NOW, /* maxScanBytes= */ 2_000);

    private static final class NoMembers implements Membership {
        @Override
        public boolean contains(NeighborhoodId neighborhood, String entity) {
            return false;
        }

        @Override
        public List<Set<String>> slices(NeighborhoodId neighborhood, Predicate<SourcePosition> test) {
            return List.of();
        }

        @Override
        public int count(NeighborhoodId neighborhood) {
            return 0;
        }

        @Override
        public Set<String> of(NeighborhoodId neighborhood) {
            return Set.of();
        }
    }

    private ConsumerRecord<byte[], byte[]> append(RetainedKey key, List<Header> headers, byte @Nullable [] value) {
        var record = new ConsumerRecord<>(PARTITION.topic(), PARTITION.partition(), records.size(), key.bytes(), value);
        headers.forEach(record.headers()::add);
        records.add(record);
        return record;
    }

    private ConsumerRecord<byte[], byte[]> message(RetainedKey key, List<Header> headers, long expirySeconds) {
        return append(key, headers, Framing.encode(RetainedRecord.publication(key.topic(), "x", expirySeconds)));
    }

    private ConsumerRecord<byte[], byte[]> tombstoneOf(RetainedKey key, ConsumerRecord<byte[], byte[]> message) {
        return append(key, RetainedVersion.of(message).headers(), null);
    }

    /** Returns the records that the log rewrites at this time. They are not applied yet. */
    private List<ConsumerRecord<byte[], byte[]>> rewrites(long now) {
        List<ConsumerRecord<byte[], byte[]>> written = new ArrayList<>();
        log.rewrite(
                (key, version, last) ->
                        written.add(append(key, version.headers(), last == null ? null : last.framed())),
                now);
        return written;
    }

    @Test
    void shouldRemoveTheMessageThatATombstoneNamesAndDeleteALateCopyAgain() {
        var expired = message(KEY, at(5).headers(), EXPIRED);
        log.apply(expired, feed);
        log.apply(tombstoneOf(KEY, expired), feed);
        assertThat(table.bytes()).isZero();
        assertThat(rewrites(0)).isEmpty();

        log.apply(message(KEY, RetainedVersion.of(expired).headers(), EXPIRED), feed);
        assertThat(table.isEmpty()).isTrue();
        assertThat(rewrites(0))
                .singleElement()
                .extracting(ConsumerRecord::value)
                .isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"cleared", "replaced", "expired"})
    void shouldAnnounceOnlyTheTombstoneOfAClearing(String cause) {
        var message = message(KEY, at(5).headers(), LIVE);
        log.apply(message, feed);
        feed.entered(NeighborhoodId.EVERYWHERE, Set.of(KEY.entity()), 0);
        assertThat(feed.due(any -> true)).hasSize(1);

        var tombstone = cause.equals("expired") ? tombstoneOf(KEY, message) : append(KEY, at(6).headers(), null);
        if (cause.equals("replaced")) {
            tombstone.headers().add(RetainedWriter.REPLACED, new byte[0]);
        }
        log.apply(tombstone, feed);

        assertThat(feed.due(any -> true))
                .hasSize(cause.equals("cleared") ? 1 : 0)
                .allMatch(each -> each.retained().isCleared());
    }

    /** The newer message without an entity is from another publisher, so its offset is lower. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepANewerMessageThatPrecedesTheTombstoneAndRewriteItUntilKafkaHasIt(boolean hasEntity) {
        RetainedKey key = hasEntity ? KEY : new RetainedKey("a", Keys.ofPublisher("p"));
        SourcePosition next = hasEntity ? at(6) : new SourcePosition(1, 1, 0);
        var expired = message(key, at(5).headers(), EXPIRED);
        var newer = message(key, next.headers(), LIVE);
        List.of(expired, newer, tombstoneOf(key, expired)).forEach(record -> log.apply(record, feed));
        assertThat(table.stream().map(Retained::position)).containsExactly(next);

        assertThat(rewrites(0)).as("the write that fails").hasSize(1);
        assertThat(rewrites(RetainedLog.RETRY_MILLIS - 1)).isEmpty();
        var repeated = rewrites(RetainedLog.RETRY_MILLIS);
        assertThat(repeated).singleElement().extracting(ConsumerRecord::value).isEqualTo(newer.value());

        log.apply(repeated.get(0), feed);
        assertThat(rewrites(Long.MAX_VALUE / 2)).isEmpty();
    }

    @Test
    void shouldLoadNeitherAnExpiredMessageNorAnOlderOne() {
        message(KEY, at(3).headers(), LIVE);
        message(KEY, at(5).headers(), EXPIRED);
        message(KEY, at(4).headers(), LIVE);

        records.forEach(record -> log.load(record, feed, backlog));

        assertThat(table.bytes()).isZero();
        assertThat(rewrites(0))
                .singleElement()
                .extracting(ConsumerRecord::value)
                .isNull();
    }

    @Test
    void shouldFindExactlyTheKeysThatEndWithAnExpiredMessageInScansOfBoundedSize() {
        Random random = new Random(1);
        Map<RetainedKey, RetainedVersion> expected = new HashMap<>();
        for (int offset = 0; offset < 2_000; offset++) {
            var key = new RetainedKey("t" + random.nextInt(300), "e");
            List<Header> headers = at(offset).headers();
            expected.remove(key);
            switch (random.nextInt(6)) {
                case 0 -> append(key, headers, null);
                case 1 -> message(key, headers, LIVE);
                case 2 -> append(key, headers, new byte[] {1, 2});
                case 3 -> message(key, List.of(), EXPIRED);
                default -> expected.put(key, RetainedVersion.of(message(key, headers, EXPIRED)));
            }
        }
        records.forEach(record -> log.load(record, feed, backlog));

        Map<RetainedKey, RetainedVersion> found = new HashMap<>();
        for (var scan = backlog.nextScan(); scan.isPresent(); scan = backlog.nextScan()) {
            records.forEach(scan.get()::accept);
            assertThat(scan.get().found()).hasSizeLessThan(10);
            scan.get().found().forEach(each -> found.put(each.key(), each.version()));
            scan.get().finish();
        }
        assertThat(found).hasSizeGreaterThan(50).isEqualTo(expected);
    }
}
