package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PacedClientSupplierIT {

    private static final int RECORDS = 200;

    /** With long polls, this test would take more than eight minutes instead of a second. */
    @Test
    @Timeout(60)
    void shouldNotLengthenThePollsOfAMemberThatWaitsForPartitions() {
        try (TestKafka shared = TestKafka.shared()) {
            KafkaConnection kafka = KafkaConnection.to(shared.bootstrapServers());
            var supplier = new PacedClientSupplier(ThreadLocal.withInitial(Commits::new));
            try (var consumer = supplier.getConsumer(kafka.groupConsumer("tracker", shared.prefix() + "tracker"))) {
                consumer.subscribe(List.of(shared.prefix() + "missing"));
                for (int poll = 0; poll < 1_000; poll++) {
                    assertThat(consumer.poll(Duration.ofMillis(1))).isEmpty();
                }
            }
        }
    }

    /** The limit follows from the elapsed time, so a slow machine cannot fail this test. */
    @Test
    void shouldFetchSmallRecordsAtMostTenTimesASecond() throws Exception {
        try (TestKafka shared = TestKafka.shared()) {
            KafkaConnection kafka = KafkaConnection.to(shared.bootstrapServers());
            var partition = new TopicPartition(shared.prefix() + "publications", 0);
            var supplier = new PacedClientSupplier(ThreadLocal.withInitial(Commits::new));
            try (Admin admin = Admin.create(kafka.base("admin"));
                    var producer = new KafkaProducer<byte[], byte[]>(kafka.producer("edge"));
                    var consumer = supplier.getConsumer(kafka.consumer("tracker"))) {
                admin.createTopics(List.of(new NewTopic(partition.topic(), 1, (short) 1)))
                        .all()
                        .get();
                var record = new ProducerRecord<byte[], byte[]>(partition.topic(), new byte[10]);
                producer.send(record).get();
                consumer.assign(List.of(partition));
                consumer.seek(partition, 1);

                long begin = System.nanoTime();
                int read = 0;
                for (int sent = 0; sent < RECORDS; sent++) {
                    producer.send(record).get();
                    read += consumer.poll(Duration.ZERO).count();
                }
                while (read < RECORDS) {
                    read += consumer.poll(Duration.ofSeconds(1)).count();
                }
                long millis = Duration.ofNanos(System.nanoTime() - begin).toMillis();

                assertThat(consumer.metrics().values())
                        .filteredOn(metric -> metric.metricName().name().equals("fetch-total"))
                        .singleElement()
                        .satisfies(fetches ->
                                assertThat((Double) fetches.metricValue()).isBetween(1.0, millis / 100.0 + 2));
            }
        }
    }
}
