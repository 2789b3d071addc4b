package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.testkit.postgis.PostgisMissingException;
import io.hereabouts.testkit.process.ChildProcess;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Injects the faults of a schedule into a stack, and ends each fault after its duration. Not thread-safe. */
final class FaultInjector {

    private final ChaosStack stack;
    private final Roaming roaming;
    private final Presence presence;
    private final DropCounters counters;

    /**
     * Creates an injector for this stack and its clients.
     *
     * @param counters updated just before an edge is killed, because the edge's counts are lost with its process
     */
    FaultInjector(ChaosStack stack, Roaming roaming, Presence presence, DropCounters counters) {
        this.stack = stack;
        this.roaming = roaming;
        this.presence = presence;
        this.counters = counters;
    }

    /**
     * Injects the step's fault, waits for its duration, and ends it, for example by restarting the killed process.
     * After {@link Fault#BROKER}, the caller must restart the broker.
     */
    void inject(Step step) throws MeasurementException, InterruptedException {
        ChildProcess process = stack.process(step.part());
        roaming.moveAtRandom(step.moves());
        presence.beforeFault();
        switch (step.fault()) {
            case MOVE -> {}
            case EDGE, DISK -> killEdge(step);
            case ROUTER, RESOLVER -> {
                process.kill();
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

    private void killEdge(Step step) throws MeasurementException, InterruptedException {
        List<String> clients = roaming.clientsOf(step.part().index());
        counters.scrape(stack.edges());
        long killed = System.nanoTime();
        stack.process(step.part()).kill();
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
