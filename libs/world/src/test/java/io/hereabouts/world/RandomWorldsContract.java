package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.world.explaining.Finding;
import io.hereabouts.world.explaining.MembershipExplainer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that every {@link WorldModel} resolves seeded random descriptors in random worlds to the same stages as
 * {@link BruteForceOracle}. The system property {@code hereabouts.resolver.descriptors} sets the number of descriptors,
 * and {@code hereabouts.resolver.seed} runs the world of one seed.
 */
public abstract class RandomWorldsContract {

    private static final int DESCRIPTORS = Integer.getInteger("hereabouts.resolver.descriptors", 400);
    private static final int DESCRIPTORS_A_WORLD = 25;
    private static final int ENTITIES = 30;
    private static final double MIN_SHARE = 0.05;

    private final OraclePairs pairs = new OraclePairs();
    private int resolved;
    private int empty;

    /** Returns a new, empty world model. */
    protected abstract WorldModel newWorld() throws Exception;

    @Test
    void shouldAgreeWithOracle() throws Exception {
        try (WorldModel world = newWorld()) {
            for (long seed = 1; resolved < DESCRIPTORS; seed++) {
                agree(world, seed);
            }
        }
        report();
        pairs.answers().forEach((relation, counts) -> {
            double share = (double) counts[1] / (counts[0] + counts[1]);
            assertThat(share).as("share of pairs with %s", relation).isBetween(MIN_SHARE, 1 - MIN_SHARE);
        });
        assertThat(pairs.answers()).containsOnlyKeys(Relation.values());
        assertThat(empty).as("empty results of %d", resolved).isLessThanOrEqualTo(resolved / 2);
    }

    @Test
    void shouldAgreeWithOracleForNewSeed() throws Exception {
        long seed = Long.getLong("hereabouts.resolver.seed", new Random().nextLong());
        System.out.println(getClass().getSimpleName() + " random seed " + seed);
        try (WorldModel world = newWorld()) {
            agree(world, seed);
        }
    }

    @Test
    void shouldExplainEachEntityAsItIsSelected() throws Exception {
        int[] insideAndOutside = new int[2];
        try (WorldModel world = newWorld()) {
            for (long seed = 1; seed <= DESCRIPTORS / 50; seed++) {
                RandomWorlds random = new RandomWorlds(seed);
                List<PhysicalEntity> entities =
                        IntStream.range(0, ENTITIES).mapToObj(random::entity).toList();
                // The descriptors also name an entity that the world lacks, and one that has no geometry.
                PhysicalEntity bus = new PhysicalEntity(
                        entities.get(0).id(),
                        PhysicalEntity.NO_GEOMETRY,
                        entities.get(0).categories());
                hold(
                        world,
                        Stream.concat(Stream.of(bus), entities.stream().skip(2)).toList());
                for (int i = 0; i < 6; i++) {
                    NeighborhoodDescriptor descriptor = random.descriptor(ENTITIES);
                    List<EntityId> selected = world.resolve(descriptor, UnknownReferences.LEAVE_OUT)
                            .selected();
                    MembershipExplainer membership = new MembershipExplainer(world, descriptor, PositionSource.NONE);
                    for (PhysicalEntity entity : entities) {
                        Finding finding = membership.ofEntity(entity.id());
                        assertThat(finding.isInside())
                                .as("seed %d, %s: %s", seed, descriptor.canonicalText(), finding.reason())
                                .isEqualTo(selected.contains(entity.id()));
                        insideAndOutside[finding.isInside() ? 0 : 1]++;
                    }
                }
            }
        }
        assertThat(Math.min(insideAndOutside[0], insideAndOutside[1])).isGreaterThan(DESCRIPTORS / 4);
    }

    /**
     * Asserts that the world model agrees with the oracle on the entities and descriptors of one seed. The world is
     * changed after every ten descriptors.
     */
    private void agree(WorldModel world, long seed) throws Exception {
        RandomWorlds random = new RandomWorlds(seed);
        pairs.meet(RandomGeometries.Place.of(seed).isExact());
        BruteForceOracle oracle = new BruteForceOracle(pairs);
        for (int i = 0; i < ENTITIES; i++) {
            oracle.put(random.entity(i));
        }
        hold(world, List.copyOf(oracle.entities()));
        for (int i = 0; i < DESCRIPTORS_A_WORLD; i++) {
            NeighborhoodDescriptor descriptor = random.descriptor(ENTITIES);
            List<List<EntityId>> expected = stages(oracle, descriptor);
            if (!agrees(world, descriptor, expected)) {
                throw disagreement(world, seed, new Trial(List.copyOf(oracle.entities()), descriptor));
            }
            resolved++;
            empty += descriptor.select().stream().allMatch(s -> expected.get(s).isEmpty()) ? 1 : 0;
            if (i % 10 == 9) {
                PhysicalEntity moved = random.entity(i % ENTITIES);
                oracle.put(moved);
                world.apply(ChangeSet.upsert(List.of(moved)));
            }
        }
    }

    /** Replaces all entities of the world model with the given ones. */
    private static void hold(WorldModel world, List<PhysicalEntity> entities) throws Exception {
        Set<EntityId> others = new TreeSet<>();
        world.scan(e -> others.add(e.id()));
        ChangeSet.Builder changes = ChangeSet.builder();
        others.forEach(changes::delete);
        entities.forEach(changes::upsert);
        world.apply(changes.build());
    }

    private static List<List<EntityId>> stages(BruteForceOracle oracle, NeighborhoodDescriptor descriptor) {
        return oracle.stages(descriptor).stream().map(List::copyOf).toList();
    }

    private static boolean agrees(WorldModel world, NeighborhoodDescriptor descriptor, List<List<EntityId>> expected)
            throws Exception {
        return world.resolve(descriptor).stages().equals(expected);
    }

    private static AssertionError disagreement(WorldModel world, long seed, Trial trial) throws Exception {
        Trial smallest = Shrinker.shrink(trial, smaller -> {
            hold(world, smaller.entities());
            return !agrees(world, smaller.descriptor(), expected(seed, smaller));
        });
        hold(world, smallest.entities());
        List<List<EntityId>> stages = expected(seed, smallest);
        Set<String> selected = new TreeSet<>();
        for (int stage : smallest.descriptor().select()) {
            stages.get(stage).forEach(id -> selected.add(id.value()));
        }
        return new AssertionError(String.format(
                Locale.ROOT,
                "seed %d: expected %s, found %s; as a test:%n%n%s",
                seed,
                stages,
                world.resolve(smallest.descriptor()).stages(),
                smallest.asTest("shouldAgreeOnSeed" + Math.abs(seed), new ArrayList<>(selected))));
    }

    private static List<List<EntityId>> expected(long seed, Trial trial) {
        OraclePairs fresh = new OraclePairs();
        fresh.meet(RandomGeometries.Place.of(seed).isExact());
        BruteForceOracle oracle = new BruteForceOracle(fresh);
        trial.entities().forEach(oracle::put);
        return stages(oracle, trial.descriptor());
    }

    private void report() {
        StringBuilder shares = new StringBuilder();
        for (Map.Entry<Relation, int[]> answer : pairs.answers().entrySet()) {
            int total = answer.getValue()[0] + answer.getValue()[1];
            shares.append(String.format(
                    Locale.ROOT,
                    ", %s %d %% of %d",
                    answer.getKey().word(),
                    Math.round(100.0 * answer.getValue()[1] / total),
                    total));
        }
        System.out.printf(
                Locale.ROOT,
                "%s: %d descriptors, %d with an empty result; true of the pairs asked%s%n",
                getClass().getSimpleName(),
                resolved,
                empty,
                shares.substring(1));
    }
}
