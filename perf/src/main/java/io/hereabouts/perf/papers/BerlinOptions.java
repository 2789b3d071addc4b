package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.manifest.WorldManifest;
import io.hereabouts.world.memory.InMemoryWorld;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options and the workload of the spaPS paper's real-world experiment. Detectors and roads of Berlin publish, and
 * each neighborhood consists of the detectors and roads that intersect a random area of the city. Without the
 * data of Berlin, a {@link SeededCity generated city} takes its place, and the result names that city.
 */
public final class BerlinOptions implements Benchmark.Options {

    /** The zones along each side of the generated city, which then has enough entities for the paper's publishers. */
    private static final int GENERATED_SIZE = 20;

    private static final double MIN_SHARE = 0.0005;
    private static final double MAX_SHARE = 0.01;
    private static final String IN_AN_AREA = """
            {"stages": [{"references": [%s], "categories": ["detector", "road"], "where": {"relation": "intersects"}}]}""";

    /** A resolved neighborhood: its descriptor as JSON, and its entities, of which there is at least one. */
    public record Neighborhood(String descriptor, List<EntityId> entities) {}

    /**
     * The data of the experiment: all entities of the city, the neighborhoods, and the entities that publish. Each
     * publishing entity is in at least one neighborhood.
     */
    public record Workload(List<PhysicalEntity> city, List<Neighborhood> neighborhoods, List<EntityId> publishers) {}

    @Option(
            names = "--data",
            defaultValue = "${sys:hereabouts.data}",
            description = "directory with the data of Berlin; default: the system property hereabouts.data, or else"
                    + " a generated city")
    private @Nullable Path data;

    @Option(names = "--neighborhoods", description = "neighborhoods of one stage")
    @Range(max = 100_000)
    private int neighborhoodCount = 1_000;

    @Option(names = "--publishers", description = "entities that publish")
    @Range(max = 100_000)
    private int publisherCount = 592;

    @Option(names = "--rate", description = "publications per second")
    @Range(max = 1_000_000)
    private int rate = 50_000;

    @Override
    public Map<String, String> parameters() {
        if (data == null) {
            return Map.of("city", "generated, because --data does not name the data of Berlin");
        }
        if (!Files.isDirectory(data)) {
            throw new IllegalArgumentException("--data " + data + ": no such directory");
        }
        return Map.of("city", "Berlin");
    }

    /** Returns the value of {@code --rate}, in publications per second. */
    public int rate() {
        return rate;
    }

    /** Loads the city, resolves random neighborhoods, and chooses random publishers among their entities. */
    public Workload workload(long seed, Progress progress) throws MeasurementException, InterruptedException {
        progress.line("reading the city");
        List<PhysicalEntity> city =
                data == null ? SeededCity.generate(seed, GENERATED_SIZE).entities() : readCity(data);
        progress.line("resolving");
        Random random = new Random(seed);
        RandomAreas areas = new RandomAreas(seed, city);
        List<Neighborhood> neighborhoods = new ArrayList<>();
        try {
            WorldModel world = new InMemoryWorld(ResolveWorlds.LIMITS);
            world.apply(ChangeSet.upsert(city));
            while (neighborhoods.size() < neighborhoodCount) {
                Interrupts.check();
                String descriptor =
                        IN_AN_AREA.formatted(areas.next(MIN_SHARE + (MAX_SHARE - MIN_SHARE) * random.nextDouble()));
                List<EntityId> entities = List.copyOf(
                        world.resolve(ResolveWorlds.parse(descriptor)).selected());
                if (!entities.isEmpty()) {
                    neighborhoods.add(new Neighborhood(descriptor, entities));
                }
            }
        } catch (WorldUnavailableException | UnresolvableException e) {
            throw new MeasurementException("cannot resolve the neighborhoods of Berlin", e);
        }
        return new Workload(city, neighborhoods, publishers(neighborhoods, random));
    }

    private static List<PhysicalEntity> readCity(Path data) throws MeasurementException {
        // A repeated id replaces the earlier entity, as it does in an import.
        Map<EntityId, PhysicalEntity> entities = new LinkedHashMap<>();
        try {
            for (WorldFile file : WorldManifest.parse(RealCity.manifest(), data)) {
                try (FeatureReader reader = file.open()) {
                    for (Optional<Feature> next = reader.next(); next.isPresent(); next = reader.next()) {
                        if (next.get() instanceof Feature.Entity found) {
                            entities.put(found.entity().id(), found.entity());
                        }
                    }
                }
            }
        } catch (IOException e) {
            throw new MeasurementException("the city's data cannot be read", e);
        }
        return List.copyOf(entities.values());
    }

    private List<EntityId> publishers(List<Neighborhood> neighborhoods, Random random) throws MeasurementException {
        Set<String> anywhere = new TreeSet<>();
        neighborhoods.forEach(each -> each.entities().forEach(id -> anywhere.add(id.value())));
        if (anywhere.size() < publisherCount) {
            throw new MeasurementException("only " + anywhere.size() + " entities are in a neighborhood, fewer than "
                    + publisherCount + " publishers");
        }
        List<String> shuffled = new ArrayList<>(anywhere);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, publisherCount).stream().map(EntityId::of).toList();
    }
}
