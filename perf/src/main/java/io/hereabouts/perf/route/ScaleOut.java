package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.TopicReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.GroupState;

/**
 * Starts routers one after the other while publications arrive at a fixed rate. After each start, it measures each
 * router's share of the publications and the longest pause of a partition during the rebalance. At the end, it checks
 * that no publication was lost. Not thread-safe.
 */
final class ScaleOut {

    static final int PARTITIONS = 12;

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long POLL_MILLIS = 5;

    private final int rate;
    private final int seconds;
    private final Progress progress;
    private final FixedRateFixture fixture;
    private final RouterConfig config;

    ScaleOut(FixedRateFixture fixture, int rate, int seconds, Progress progress) {
        this.rate = rate;
        this.seconds = seconds;
        this.progress = progress;
        this.fixture = fixture;
        this.config = fixture.config("router");
    }

    void measure(RouteWorkload workload, int instances, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {

        workload.writeFilters(fixture.inputs());
        List<MeasuredRouter> routers = new ArrayList<>();
        try (Admin admin = Admin.create(config.kafka().base("perf-admin"));
                TopicReader reader = TopicReader.open(config.kafka().consumer("perf-pauses"))) {
            FixedRateLoad load = fixture.inputs().sendAtRate(workload.publications(fixture.inputs()), rate);
            try (load) {
                while (routers.size() < instances) {
                    routers.add(MeasuredRouter.start(config));
                    join(routers, load, admin, reader, result);
                }
            }
            invariants(routers, load, result);
        } finally {
            routers.forEach(MeasuredRouter::close);
        }
    }

    private void join(
            List<MeasuredRouter> routers, FixedRateLoad load, Admin admin, TopicReader reader, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        String step = "instances " + routers.size() + ":";
        PauseMonitor pauses =
                new PauseMonitor(reader.assign(List.of(fixture.deliveries())).seekToEnd());
        long begin = System.nanoTime();
        while (!isAssigned(admin, routers.size())
                || routers.stream().anyMatch(router -> router.processed() == 0)
                || load.sent() - processed(routers) > rate) {
            if (System.nanoTime() - begin > TIMEOUT.toNanos()) {
                throw new MeasurementException(step + " the partitions are not shared after " + TIMEOUT);
            }
            pauses.poll();
        }
        List<Double> shares = shares(routers, pauses);
        if (routers.size() > 1) {
            result.figure(Measurement.single(
                    step + " longest pause of a partition while it joins", "ms", pauses.longestMillis()));
        }
        Measurement largest = Measurement.single(
                step + " largest share ÷ an even one",
                "×",
                shares.stream().mapToDouble(s -> s * routers.size()).max().orElseThrow());
        result.figure(largest);
        progress.line(String.format(Locale.ROOT, "%s shares %s", step, shares));
    }

    private List<Double> shares(List<MeasuredRouter> routers, PauseMonitor pauses) {
        List<Long> before = routers.stream().map(MeasuredRouter::processed).toList();
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < TimeUnit.SECONDS.toNanos(seconds)) {
            pauses.poll();
        }
        List<Long> routed = new ArrayList<>();
        for (int i = 0; i < routers.size(); i++) {
            routed.add(routers.get(i).processed() - before.get(i));
        }
        double all = routed.stream().mapToLong(Long::longValue).sum();
        return routed.stream().map(n -> n / all).toList();
    }

    /**
     * Returns whether the consumer group is stable with this many members, and the partitions are divided evenly among
     * them.
     */
    private boolean isAssigned(Admin admin, int members) throws InterruptedException, ExecutionException {
        String group = config.group();
        ConsumerGroupDescription description = Objects.requireNonNull(
                admin.describeConsumerGroups(List.of(group)).all().get().get(group));
        int most = (PARTITIONS + members - 1) / members;
        return description.groupState() == GroupState.STABLE
                && description.members().size() == members
                && description.members().stream()
                        .mapToLong(member -> member.assignment().topicPartitions().stream()
                                .filter(partition ->
                                        partition.topic().equals(config.topics().publications()))
                                .count())
                        .allMatch(partitions -> partitions >= 1 && partitions <= most);
    }

    private void invariants(List<MeasuredRouter> routers, FixedRateLoad load, Result.Builder result)
            throws InterruptedException {
        long begin = System.nanoTime();
        while (processed(routers) < load.acknowledged()) {
            if (System.nanoTime() - begin > TIMEOUT.toNanos()) {
                break;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        // The routers are closed before the audit, because closing flushes their producers.
        routers.forEach(MeasuredRouter::close);
        routers.clear();
        RouteAudit audit = new RouteAudit(entity -> 1);
        fixture.audit(audit, 0);
        result.invariant("instances: publications acknowledged", load.sent(), load.acknowledged())
                .invariant(
                        "instances: publications delivered",
                        load.acknowledged(),
                        audit.deliveries() - audit.duplicates())
                .note("instances: " + audit.duplicates() + " duplicate deliveries, which edges discard");
    }

    private static long processed(List<MeasuredRouter> routers) {
        return routers.stream().mapToLong(MeasuredRouter::processed).sum();
    }

    /**
     * Follows the deliveries, and records the longest time for which any partition of {@code publications} caused none.
     */
    private static final class PauseMonitor {
        private final TopicReader reader;
        private final long[] since = new long[PARTITIONS];
        private long longest;

        PauseMonitor(TopicReader reader) {
            this.reader = reader;
            Arrays.fill(since, System.nanoTime());
        }

        void poll() {
            List<ConsumerRecord<byte[], byte[]>> records = reader.poll(Duration.ofMillis(POLL_MILLIS));
            long now = System.nanoTime();
            for (long last : since) {
                longest = Math.max(longest, now - last);
            }
            for (ConsumerRecord<byte[], byte[]> record : records) {
                RouteAudit.deliveryIn(record).ifPresent(delivery -> since[delivery.getPartition()] = now);
            }
        }

        double longestMillis() {
            return longest / 1e6;
        }
    }
}
