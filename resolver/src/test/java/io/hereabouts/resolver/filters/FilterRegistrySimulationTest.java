package io.hereabouts.resolver.filters;

import static io.hereabouts.resolver.filters.SimulatedOwner.ALL;
import static io.hereabouts.resolver.filters.SimulatedOwner.LINGER;
import static io.hereabouts.resolver.filters.SimulatedOwner.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates edges that add and withdraw interests at random while the world changes. The owner of {@code filters} is
 * killed between any two writes, and its writes in flight may arrive after its successor has started.
 *
 * <p>After every step, each interest that was confirmed and not withdrawn must be active for a running router, and must
 * reflect every world change that the owner had seen before it answered. The owner must not accept a new interest in a
 * neighborhood whose reference it knows to be deleted.
 *
 * <p>At the end, both views of {@code filters} must equal a resolution from scratch, every request must be answered,
 * and every edge must have the current status of its neighborhoods.
 */
class FilterRegistrySimulationTest {

    private static final int STEPS = 400;
    private static final long RETRY = 80_000;

    /** Seeds of rare interleavings in which an interest is accepted rightly, although its reference is missing. */
    private static final long[] RARE = {414, 3_631_189_307_218_053_231L};

    static LongStream seeds() {
        long seed = Long.getLong("hereabouts.resolver.seed", new Random().nextLong());
        System.out.println("FilterRegistrySimulationTest: random seed " + seed);
        return LongStream.concat(
                LongStream.rangeClosed(1, Long.getLong("hereabouts.resolver.seeds", 50)),
                LongStream.concat(LongStream.of(RARE), LongStream.of(seed)));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldEndWithWhatResolutionFromScratchGives(long seed) {
        new Simulation(seed, false).run();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldOutliveLateWritesOfAFormerOwner(long seed) {
        new Simulation(seed, true).run();
    }

    private static final class Simulation {
        final long seed;
        final boolean late;
        final Random random;
        final SimulatedWorld world;
        final SimulatedFilters filters;
        final SimulatedEdges edges = new SimulatedEdges();
        final List<Interest> interests = new ArrayList<>();

        long clock;
        long committed;
        SimulatedOwner owner;

        Simulation(long seed, boolean late) {
            this.seed = seed;
            this.late = late;
            this.random = new Random(seed);
            this.world = new SimulatedWorld(random);
            this.filters = new SimulatedFilters(late);
            for (int n = 0; n < 7; n++) {
                NeighborhoodId id = NeighborhoodId.ofCanonical("n" + n);
                world.add(id, new int[] {0, 1, 2, 3, 5, 9, 1}[n]);
                for (String edge : List.of("a", "b")) {
                    interests.add(new Interest(id, TopicFilter.parse("t/#"), EdgeId.of(edge)));
                }
            }
            interests.add(new Interest(
                    NeighborhoodId.EVERYWHERE, TopicFilter.parse("t/#"), new ShareName("g"), EdgeId.of("a")));
            owner = newOwner();
        }

        SimulatedOwner newOwner() {
            return new SimulatedOwner(random, world, filters, edges, committed, clock);
        }

        void run() {
            try {
                for (int i = 0; i < STEPS; i++) {
                    step();
                }
                world.settle();
                owner.finish(clock);
                while (arrive()) {
                    check();
                }
                owner.finish(clock);
                clock += LINGER + RETRY;
                owner.tick(clock, ALL);
                owner.finish(clock);
                clock += LINGER;
                owner.tick(clock, ALL);
                Map<String, String> expected =
                        SimulatedFilters.expected(edges.held().keySet(), world, PARTITIONS);
                assertThat(filters.live()).isEqualTo(expected);
                assertThat(filters.last()).isEqualTo(expected);
                edges.assertAreTold(world);
                edges.assertAreAnswered();
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + "L, late writes " + late, e);
            }
        }

        void step() {
            clock += random.nextInt(5);
            int die = random.nextInt(100);
            if (die < 8) {
                changeWorld();
            } else if (die < 14) {
                owner.hear(clock, ALL);
            } else if (die < 30) {
                Interest interest = anyInterest();
                // Repeated requests are rare, because their answers report the current state and would hide a missing
                // notification.
                if (random.nextInt(4) == 0 || !edges.held().containsKey(interest)) {
                    edges.join(interest);
                }
            } else if (die < 44) {
                edges.leave(anyInterest());
            } else if (die < 70) {
                owner.read(clock, ALL);
            } else if (die < 85) {
                owner.resolveOne(clock, ALL);
            } else if (die < 90) {
                owner.tick(clock, ALL);
            } else if (die < 93) {
                committed = owner.frontier();
            } else if (die < 95) {
                arrive();
            } else {
                int writes = random.nextInt(4);
                switch (random.nextInt(5)) {
                    case 0 -> owner.read(clock, writes);
                    case 1 -> owner.resolveOne(clock, writes);
                    case 2 -> owner.hear(clock, writes);
                    default -> owner.tick(clock, writes);
                }
                owner = newOwner();
            }
            check();
        }

        Interest anyInterest() {
            return interests.get(random.nextInt(interests.size()));
        }

        void changeWorld() {
            NeighborhoodId id = anyInterest().neighborhood();
            if (id.isEverywhere() || random.nextInt(4) == 0) {
                world.touch(id);
            } else if (random.nextInt(3) == 0) {
                world.changeReference(id);
            } else {
                world.change(id);
            }
        }

        /** Lets one late write of a former owner arrive. Returns false if there is none. */
        boolean arrive() {
            Write write = filters.arrive();
            if (write == null) {
                return false;
            }
            if (random.nextInt(3) == 0) {
                // The owner is killed before it sees the late write, so the next owner finds that write after a newer
                // one.
                owner = newOwner();
            } else {
                owner.observe(write);
            }
            return true;
        }

        void check() {
            Map<String, String> live = filters.live();
            Set<Interest> settled = new HashSet<>(edges.promised());
            settled.removeIf(i -> filters.installed(i.neighborhood()) < world.changed(i.neighborhood()));
            SimulatedFilters.expected(settled, world, PARTITIONS)
                    .forEach((key, value) -> assertThat(live).containsEntry(key, value));
        }
    }
}
