package io.hereabouts.field.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.field.group.SimulatedFieldEdge.Connection;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.field.overlay.SimulatedGroup;
import io.hereabouts.field.overlay.mft.Mft;
import io.hereabouts.field.overlay.replicate.Replicate;
import io.hereabouts.runtime.settings.StackSettings.OverlayProtocol;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Moves a client with a persistent session among four {@link SimulatedFieldEdge}s. To repeat a failed run, pass its
 * seed as {@code -Dhereabouts.roaming.seed}.
 */
class RoamingSimulationTest {
    private static final List<String> EDGES = List.of("a", "b", "c", "d");
    private static final int SEEDS = Integer.getInteger("hereabouts.roaming.seeds", 60);

    @ParameterizedTest
    @EnumSource
    void shouldDeliverEachPublicationOnceWhileAClientMovesInAConnectedGroup(OverlayProtocol protocol) {
        forEachSeed(protocol, SEEDS / 10, run -> {
            for (int i = 0; i < 20; i++) {
                run.publish();
                run.pass(500);
                run.leave(/* noticed= */ run.random.nextBoolean());
                run.publish();
                run.pass(500);
                run.connect();
                run.pass(3_000);
                assertThat(run.holders()).containsExactly(run.current);
                assertThat(run.received).containsExactlyInAnyOrderElementsOf(run.published);
            }
        });
    }

    /** The client moves on before the group has learned of its last move, and publications are under way. */
    @ParameterizedTest
    @EnumSource
    void shouldLoseNothingDuringHastyMovesInAConnectedGroup(OverlayProtocol protocol) {
        forEachSeed(protocol, SEEDS, run -> {
            for (int i = 0; i < 60; i++) {
                if (run.random.nextInt(3) == 0) {
                    run.leave(run.random.nextBoolean());
                    run.connect();
                } else {
                    run.publish();
                }
                for (int events = run.random.nextInt(12); events > 0; events--) {
                    run.group.step();
                    run.stepAndCheck();
                }
                run.pass(run.random.nextInt(10) == 0 ? 300 : 0);
            }
            run.edges.values().forEach(run::noticeLeaving);
            run.pass(15_000);
            run.publish();
            if (run.current.connection == Connection.NONE) {
                run.connect();
            }
            run.pass(5_000);

            assertThat(run.holders()).containsExactly(run.current);
            assertThat(run.edges.values().stream()
                            .mapToInt(each -> each.newSessions)
                            .sum())
                    .as("new sessions")
                    .isOne();
            assertThat(run.published)
                    .filteredOn(each -> !run.received.contains(each))
                    .as("lost")
                    .isEmpty();
        });
    }

    @ParameterizedTest
    @EnumSource
    void shouldEndWithOneSessionAfterSplitsCrashesAndHastyMoves(OverlayProtocol protocol) {
        forEachSeed(protocol, SEEDS, run -> {
            run.group.loss = 0.2;
            for (int i = 0; i < 80; i++) {
                run.disturb();
            }
            run.heal();
            assertThat(run.holders()).as("the edges with a session").hasSizeLessThan(2);
            if (run.replicates) {
                assertThat(run.holders()).as("the edges with a session").hasSize(1);
            }

            run.leave(/* noticed= */ true);
            run.connect();
            run.pass(3_000);
            List<Entry> last =
                    run.edges.values().stream().map(SimulatedFieldEdge::publish).toList();
            run.pass(5_000);

            assertThat(run.holders()).containsExactly(run.current);
            assertThat(run.received).containsAll(last);
            // With mft, a crash or a change of the tree can lose publications; see docs/design/field-edges.md.
            if (run.replicates) {
                assertThat(run.received).containsAll(run.published);
            }
        });
    }

    private static void forEachSeed(OverlayProtocol protocol, int count, Consumer<Run> scenario) {
        Long given = Long.getLong("hereabouts.roaming.seed");
        LongStream seeds = given == null ? LongStream.range(0, count) : LongStream.of(given);
        seeds.forEach(seed -> {
            try {
                scenario.accept(new Run(protocol, seed));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(protocol + " with seed " + seed + ": " + e.getMessage(), e);
            }
        });
    }

    /** A group and its moving client. At first the group is a star, and every edge knows the client's session. */
    private static final class Run {
        final boolean replicates;
        final SimulatedGroup group;
        final RandomGenerator random;
        final Map<String, SimulatedFieldEdge> edges = new LinkedHashMap<>();
        final List<Entry> received = new ArrayList<>();
        final List<Entry> published = new ArrayList<>();
        SimulatedFieldEdge current;

        Run(OverlayProtocol protocol, long seed) {
            replicates = protocol == OverlayProtocol.REPLICATE;
            random = new Random(seed);
            group = new SimulatedGroup(random.nextLong(), this::start);
            for (String id : EDGES) {
                group.add(id);
                group.run(1_000);
            }
            EDGES.forEach(other -> group.link("a", other));
            group.run(5_000);
            group.invariants = this::stepAndCheck;
            current = anyEdge();
            current.connect();
            pass(5_000);
        }

        private Protocol start(SimulatedGroup.Node node) {
            SimulatedFieldEdge edge =
                    edges.computeIfAbsent(node.id, id -> new SimulatedFieldEdge(node, replicates, group::now));
            return replicates
                    ? new Replicate(node.journal, node, edge, random, /* batchBytes= */ 100)
                    : new Mft(node.id, group.now(), node, edge, random, 100);
        }

        /** Runs after every event of the network, and lets the threads of a random edge take a few steps. */
        private void stepAndCheck() {
            SimulatedFieldEdge edge = anyEdge();
            for (int steps = random.nextInt(8); steps > 0 && !edge.isIdle(); steps--) {
                edge.step(random);
                received.addAll(edge.deliverQueued());
            }
            received.addAll(edge.deliverQueued());
            if (replicates
                    && edges.values().stream()
                                    .mapToInt(each -> each.newSessions)
                                    .sum()
                            > 1) {
                throw new AssertionError("The client has got Session Present 0");
            }
        }

        void pass(long millis) {
            for (long left = millis; left > 0; left -= 100) {
                group.run(100);
                edges.values().forEach(SimulatedFieldEdge::tick);
                // The threads usually keep up with the network.
                while (random.nextInt(100) > 0 && !edges.values().stream().allMatch(SimulatedFieldEdge::isIdle)) {
                    stepAndCheck();
                }
            }
        }

        void disturb() {
            SimulatedFieldEdge edge = anyEdge();
            switch (random.nextInt(10)) {
                case 0 -> group.cut(edge.node.id, anyEdge().node.id);
                case 1 -> group.link(edge.node.id, anyEdge().node.id);
                case 2 -> EDGES.forEach(other -> group.cut(edge.node.id, other));
                case 3 -> (random.nextBoolean() ? edge : current).crash(group);
                case 4 -> current.checkpoint();
                case 5 -> noticeLeaving(edge);
                case 6, 7 -> publish();
                default -> {
                    leave(random.nextBoolean());
                    connect();
                }
            }
            switch (random.nextInt(4)) {
                case 0 -> pass(random.nextLong(8_000));
                case 1 -> pass(random.nextLong(300));
                default -> stepAndCheck();
            }
        }

        void heal() {
            group.loss = 0;
            linkAll();
            edges.values().forEach(this::noticeLeaving);
            pass(40_000);
        }

        private void linkAll() {
            EDGES.forEach(one -> EDGES.forEach(other -> group.oneWay(one, other)));
        }

        private void noticeLeaving(SimulatedFieldEdge edge) {
            if (edge.connection == Connection.HALF_OPEN) {
                edge.disconnect();
            }
        }

        void leave(boolean noticed) {
            if (current.connection != Connection.NONE) {
                current.connection = Connection.HALF_OPEN;
            }
            if (noticed) {
                noticeLeaving(current);
            }
        }

        void connect() {
            current = anyEdge();
            current.connect();
        }

        void publish() {
            published.add(anyEdge().publish());
        }

        List<SimulatedFieldEdge> holders() {
            return edges.values().stream()
                    .filter(SimulatedFieldEdge::hasSession)
                    .toList();
        }

        private SimulatedFieldEdge anyEdge() {
            return List.copyOf(edges.values()).get(random.nextInt(edges.size()));
        }
    }
}
