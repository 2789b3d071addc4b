package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.testkit.kafka.LogFiles;
import io.hereabouts.testkit.postgis.PostgisMissingException;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Injects the faults of a schedule into a stack, and ends each fault after its duration. Not thread-safe. */
final class FaultInjector {
    private static final int PAUSED_SECONDS = 2;
    private static final int RUNNING_SECONDS = 3;

    private final ChaosStack stack;
    private final RoamingClients roaming;
    private final Presence presence;
    private final DropCounters counters;

    /**
     * Creates an injector for this stack and its clients.
     *
     * @param counters updated just before an edge is killed, because the edge's counts are lost with its process
     */
    FaultInjector(ChaosStack stack, RoamingClients roaming, Presence presence, DropCounters counters) {
        this.stack = stack;
        this.roaming = roaming;
        this.presence = presence;
        this.counters = counters;
    }

    /**
     * Injects the step's fault, waits for its duration, and ends it, for example by restarting the killed process.
     * After {@link Fault#BROKER}, the caller must restart the broker.
     */
    void inject(ScheduledFault step, FaultWindow window) throws MeasurementException, InterruptedException {
        ChildProcess process = stack.process(step.part());
        roaming.moveAtRandom(step.moves());
        presence.beforeFault();
        switch (step.fault()) {
            case MOVE -> {}
            case EDGE, STOP_EDGE, DISK -> killEdge(step);
            case ROUTER, RESOLVER, TRACKER, STOP_ROUTER, STOP_RESOLVER, STOP_TRACKER -> {
                end(step);
                TimeUnit.SECONDS.sleep(step.seconds());
                stack.restart(step.part());
            }
            case STALL -> {
                process.pause();
                try {
                    TimeUnit.SECONDS.sleep(step.seconds());
                } finally {
                    process.resume();
                }
            }
            case KAFKA, OUTAGE -> {
                stack.kafka().brokers().forEach(step.fault() == Fault.KAFKA ? ChildProcess::kill : ChildProcess::stop);
                TimeUnit.SECONDS.sleep(step.seconds());
                stack.kafka().startAll();
            }
            case ADDRESSES -> {
                stack.kafka().brokers().forEach(ChildProcess::kill);
                TimeUnit.SECONDS.sleep(step.seconds());
                stack.kafka().startAllAtNewAddresses();
            }
            case AHEAD -> stepAhead(process, step.seconds());
            case BACK -> stepBack();
            case TRUNCATION -> truncate(step.seconds(), window);
            case BROKER -> stack.kafka().killNext();
            case POSTGIS -> {
                stack.postgis().stop();
                TimeUnit.SECONDS.sleep(step.seconds());
                try {
                    stack.postgis().startAgain();
                } catch (PostgisMissingException e) {
                    throw new MeasurementException("cannot restart PostGIS", e);
                }
            }
            case CUT -> roaming.cut(roaming.clientsOf(step.part().index()), step.seconds());
        }
    }

    private void end(ScheduledFault step) throws InterruptedException {
        if (step.fault().sendsSigterm()) {
            stack.process(step.part()).terminate(ChaosTest.TIMEOUT);
        } else {
            stack.process(step.part()).kill();
        }
    }

    /** Pauses the routers before the kill, so that some of the lost publications have not been delivered. */
    private void truncate(int seconds, FaultWindow window) throws MeasurementException, InterruptedException {
        List<ChildProcess> routers = stack.parts().stream()
                .filter(part -> part.kind() == ScheduledFault.Kind.ROUTER)
                .map(stack::process)
                .toList();
        try {
            List<LogFiles> flushed = stack.kafka().measureLogs();
            TimeUnit.SECONDS.sleep(seconds - PAUSED_SECONDS);
            routers.forEach(ChildProcess::pause);
            TimeUnit.SECONDS.sleep(PAUSED_SECONDS);
            stack.kafka().brokers().forEach(ChildProcess::kill);
            window.truncated();
            for (LogFiles logs : flushed) {
                logs.cutBack(".*(publications|deliveries).*");
            }
        } catch (IOException e) {
            throw new MeasurementException("cannot truncate Kafka's logs", e);
        } finally {
            routers.forEach(ChildProcess::resume);
        }
        stack.kafka().startAll();
    }

    /** Pauses the broker during each step, because only a batch that is waiting at that moment expires. */
    private void stepAhead(ChildProcess broker, int seconds) throws InterruptedException {
        for (int left = seconds; left > 0; left -= PAUSED_SECONDS + RUNNING_SECONDS) {
            broker.pause();
            try {
                stack.clock().step(Duration.ofMinutes(10));
                TimeUnit.SECONDS.sleep(PAUSED_SECONDS);
            } finally {
                broker.resume();
            }
            TimeUnit.SECONDS.sleep(RUNNING_SECONDS);
        }
    }

    private void stepBack() throws MeasurementException, InterruptedException {
        long stepped = System.nanoTime();
        stack.clock().step(Duration.ofHours(-1));
        for (ScheduledFault.Part part : stack.parts()) {
            stack.process(part).awaitExit(ChaosTest.TIMEOUT);
        }
        stack.kafka().brokers().forEach(ChildProcess::kill);
        stack.startAgain();
        for (int edge = 0; edge < ChaosStack.EDGES; edge++) {
            roaming.interrupted(roaming.clientsOf(edge), stepped, System.nanoTime());
        }
    }

    private void killEdge(ScheduledFault step) throws MeasurementException, InterruptedException {
        List<String> clients = roaming.clientsOf(step.part().index());
        counters.scrape(stack.edges());
        long killed = System.nanoTime();
        end(step);
        if (step.fault() == Fault.DISK) {
            stack.deleteData(step.part());
        }
        if (step.moves() > 0) {
            roaming.move(clients, true);
        }
        TimeUnit.SECONDS.sleep(step.seconds());
        stack.restart(step.part());
        if (step.moves() > 0) {
            roaming.move(clients, false);
        } else {
            roaming.interrupted(clients, killed, System.nanoTime());
        }
    }
}
