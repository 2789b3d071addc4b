package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.GarbageCollectionWatchdog.Sample;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GarbageCollectionWatchdogIT {

    @ParameterizedTest
    @ValueSource(strings = {"Serial", "Parallel", "G1", "Z"})
    void shouldExitWhenTheHeapIsNearlyFull(String collector) throws InterruptedException {
        try (ChildProcess process = Jvm.of(collector, Thrashing.class)
                .options(List.of("-Xms128m", "-Xmx128m", "-XX:-UseCompressedOops"))
                .options(List.of("-XX:+Use" + collector + "GC", "-XX:-UseGCOverheadLimit"))
                .start()) {
            assertThat(process.awaitExit(Duration.ofMinutes(1))).isEqualTo(OutOfMemoryExit.CODE);
            assertThat(process.output()).contains("done little but collect garbage", "-Xmx");
        }
    }

    /** A process that fills most of its heap with small objects, and then keeps replacing them. */
    public static final class Thrashing {
        private record Node(@Nullable Node next) {}

        private static final int LIVE_PERCENT = 86;
        private static final int NODES_PER_CHAIN = 1_000;
        private static final int BYTES_PER_NODE = 24;

        public static void main(String[] args) {
            GarbageCollectionWatchdog.start(Duration.ofSeconds(1));
            awaitFirstSample();
            // The JVM's own objects take several megabytes, depending on the number of jars that it has opened.
            System.gc();
            MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
            long liveBytes = heap.getMax() * LIVE_PERCENT / 100 - heap.getUsed();
            Queue<Node> chains = new ArrayDeque<>();
            while (true) {
                Node chain = new Node(null);
                for (int i = 1; i < NODES_PER_CHAIN; i++) {
                    chain = new Node(chain);
                }
                chains.add(chain);
                if (chains.size() > liveBytes / BYTES_PER_NODE / NODES_PER_CHAIN) {
                    chains.remove();
                }
            }
        }

        /**
         * Lets the watchdog load its classes first, as it does in a server. Between collections that follow each other
         * at once, loading them can take minutes on a busy machine.
         */
        private static void awaitFirstSample() {
            var _ = Sample.take().hasThrashedSince(Sample.take());
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false))
                            .anyMatch(thread -> thread.getThreadName().startsWith("hereabouts-gc-watchdog")
                                    && thread.getWaitedCount() > 1));
        }
    }
}
