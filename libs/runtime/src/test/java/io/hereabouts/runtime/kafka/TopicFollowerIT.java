package io.hereabouts.runtime.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicFollowerIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private final KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());

    private final String topic = broker.prefix() + "followed";
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final List<RuntimeException> errors = new CopyOnWriteArrayList<>();

    /** Creates the Kafka topic, which then has a probe record at offset 0. */
    @BeforeEach
    void createTopic() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, TopicCatalogue.withPartitions(1))) {
            admin.create(List.of(new TopicSpec(topic, 1, Map.of())));
        }
    }

    @Test
    void shouldReadOnceWithoutProbesAndKeylessRecords() throws Exception {
        write("a", null, "b");

        TopicReader.readAll(kafka, topic, this::see);

        assertThat(seen).containsExactly("a", "b");
        assertThatThrownBy(() -> TopicReader.readAll(kafka, topic + "-missing", this::see))
                .isInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void shouldNotBeReadyWhileItsTaskIsBlocked() {
        CountDownLatch unblocked = new CountDownLatch(1);
        TopicReader reader = reader();
        TopicFollower.Task task = () -> {
            unblocked.await();
            reader.poll().forEach(this::see);
        };
        try (TopicFollower follower = new TopicFollower(reader, task, Duration.ofMillis(400))) {
            follower.start();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(follower.notReady())
                            .containsExactly("Thread test has made no progress for 1 s"));

            unblocked.countDown();
            await().atMost(TIMEOUT).until(() -> follower.notReady().isEmpty());
        }
    }

    @Test
    void shouldSkipWhatCameBeforeSeekToEnd() throws Exception {
        write("before");
        try (TopicFollower follower = TopicFollower.of(reader().seekToEnd(), this::see)) {
            write("after");
            follower.start();

            await().atMost(TIMEOUT).until(() -> !seen.isEmpty());
            assertThat(seen).containsExactly("after");
        }
    }

    @Test
    void shouldNotFetchAgainWhileALongPollWaits() throws Exception {
        try (TopicReader idle = longPollingReader();
                TopicReader busy = reader()) {
            idle.readToEnd(this::see);
            while (fetches(busy) < 6) {
                idle.poll(Duration.ofMillis(10));
                busy.poll(Duration.ofMillis(10));
            }

            assertThat(fetches(idle)).isLessThan(5);
        }
    }

    @Test
    void shouldReadEachRecordOnceWhenLongPollingStops() throws Exception {
        write("a");
        try (TopicReader reader = longPollingReader()) {
            var first = reader.consumer();
            reader.readToEnd(this::see);
            assertThat(reader.consumer()).isSameAs(first);
            write("b");

            reader.readToEnd(this::see);

            assertThat(reader.consumer()).isNotSameAs(first);
            assertThat(seen).containsExactly("a", "b");
        }
    }

    @ParameterizedTest
    @CsvSource({"bug, IllegalStateException", "error, StackOverflowError"})
    void shouldDieRatherThanSkipTheRestOfAPoll(String key, String cause) throws Exception {
        write("before", key, "after");
        try (TopicFollower follower = follower(reader(), TIMEOUT)) {
            follower.start();
            await().atMost(TIMEOUT).until(() -> follower.dead().isPresent() || !errors.isEmpty());

            assertThat(follower.dead().orElse("alive")).startsWith("Thread test has died: java.lang." + cause);
            assertThat(seen).containsExactly("before");
        }
    }

    @Test
    void shouldResetAPositionThatIsOutOfRange() throws Exception {
        write("deleted", "kept");
        TopicPartition partition = new TopicPartition(topic, 0);
        TopicReader reader = reader();
        reader.consumer().seek(partition, 0);
        try (Admin admin = Admin.create(kafka.base("test"));
                TopicFollower follower = follower(reader, TIMEOUT)) {
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2)))
                    .all()
                    .get();
            follower.start();

            await().atMost(TIMEOUT).until(() -> !seen.isEmpty());
            assertThat(seen).containsExactly("kept");
            assertThat(errors).singleElement().isInstanceOf(OffsetOutOfRangeException.class);
        }
    }

    /** A missing Kafka topic simulates a broker that is down. In both cases, polls return nothing and do not fail. */
    @Test
    void shouldNotBeReadyWhileNoFetchIsAnswered() throws Exception {
        String late = topic + "-late";
        TopicReader reader = TopicReader.open(kafka.consumer("test")).assign(List.of(new TopicPartition(late, 0)));
        try (TopicFollower follower = follower(reader, Duration.ofSeconds(1))) {
            follower.start();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(follower.notReady())
                            .containsExactly("test cannot read Kafka topic " + late + ": no successful fetch for 1 s"));

            // The Kafka topic is created without a probe record, so that fetches succeed but return nothing.
            try (Admin admin = Admin.create(kafka.base("test"))) {
                admin.createTopics(List.of(new NewTopic(late, 1, (short) 1)))
                        .all()
                        .get();
            }

            await().atMost(TIMEOUT).until(() -> follower.notReady().isEmpty());
            assertThat(follower.dead()).isEmpty();
        }
    }

    @Test
    void shouldInterruptABlockedTaskButNotItsLastWork() throws Exception {
        CountDownLatch blocked = new CountDownLatch(1);
        CompletableFuture<Boolean> stoppedCleanly = new CompletableFuture<>();
        TopicFollower follower = new TopicFollower(reader(), new TopicFollower.Task() {
            @Override
            public void poll() throws InterruptedException {
                blocked.countDown();
                new CountDownLatch(1).await();
            }

            @Override
            public void onStop(@Nullable Throwable cause) {
                stoppedCleanly.complete(cause == null && !Thread.currentThread().isInterrupted());
            }
        });
        follower.start();
        assertThat(blocked.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

        follower.close();

        assertThat(stoppedCleanly).isCompletedWithValue(true);
        assertThat(follower.dead()).isEmpty();
    }

    private static double fetches(TopicReader reader) {
        return (double) TopicReader.fetchTotalOf(reader.consumer()).metricValue();
    }

    private TopicReader longPollingReader() {
        return TopicReader.open(TopicReader.longPolling(kafka.consumer("test-long")))
                .assign(topic);
    }

    private TopicReader reader() {
        return TopicReader.open(kafka.consumer("test")).assign(topic);
    }

    private TopicFollower follower(TopicReader reader, Duration outageAfter) {
        TopicFollower.Task task = new TopicFollower.Task() {
            @Override
            public void poll() {
                reader.poll().forEach(TopicFollowerIT.this::see);
            }

            @Override
            public void onError(RuntimeException error) {
                errors.add(error);
            }
        };
        return new TopicFollower(reader, task, outageAfter);
    }

    private void see(ConsumerRecord<byte[], byte[]> record) {
        String key = new String(record.key(), UTF_8);
        switch (key) {
            case "bug" -> throw new IllegalStateException(key);
            case "error" -> throw new StackOverflowError();
            default -> seen.add(key);
        }
    }

    private void write(@Nullable String... keys) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"))) {
            for (String key : keys) {
                producer.send(new ProducerRecord<>(topic, key == null ? null : key.getBytes(UTF_8), new byte[1]))
                        .get();
            }
        }
    }
}
