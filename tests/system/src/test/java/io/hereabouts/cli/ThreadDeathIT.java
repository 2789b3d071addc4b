package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.launcher.ShutdownHook;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

class ThreadDeathIT {
    @ParameterizedTest
    @ValueSource(strings = {"follower", "timer"})
    void shouldShutDownAndFailAfterABugOnACriticalThread(String thread) throws InterruptedException {
        try (ChildProcess process =
                Jvm.of(thread, Buggy.class).small(64).arguments(thread).start()) {
            assertThat(process.awaitExit(Duration.ofMinutes(1))).isOne();
            assertThat(process.output()).contains("hereabouts: stopping: Thread", "half done", "has shut down");
        }
    }

    /** A command that runs until a signal, and whose health nobody checks. */
    public static final class Buggy implements Callable<Integer> {
        @Parameters
        private String thread = "";

        public static void main(String[] args) {
            Hereabouts.run(new CommandLine(new Buggy()), args);
        }

        @Override
        public Integer call() throws InterruptedException {
            CountDownLatch end = new CountDownLatch(1);
            ShutdownHook shutdown = ShutdownHook.onSignal(end::countDown);
            if (thread.equals("timer")) {
                CriticalThreads.repeat(Executors.newSingleThreadScheduledExecutor(), Duration.ofMillis(1), Buggy::fail);
            } else {
                TopicReader reader =
                        TopicReader.open(KafkaConnection.to("127.0.0.1:1").consumer(thread));
                new TopicFollower(reader, Buggy::fail).start();
            }
            end.await();
            System.out.println("has shut down");
            shutdown.complete();
            return 0;
        }

        private static void fail() {
            throw new IllegalStateException("half done");
        }
    }
}
