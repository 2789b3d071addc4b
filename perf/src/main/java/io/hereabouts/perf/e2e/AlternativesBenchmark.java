package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.GridWorld;
import io.hereabouts.perf.harness.MachineUsage;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisOptions;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e alternatives}. Each subscriber needs the publications about the entities in its zone. The
 * benchmark compares Hereabouts with three ways to achieve that on an ordinary MQTT broker.
 */
@Command(
        name = "alternatives",
        description = {
            "Compares Hereabouts with three other designs.",
            "The designs are a topic filter for each entity, a broadcast that clients filter themselves,"
                    + " and a PostGIS query for each publication."
        },
        footer = "hereabouts perf e2e alternatives --zones 10")
final class AlternativesBenchmark extends Benchmark {
    private static final int WORKERS = 2;
    private static final List<LoadCandidate.Cost> MACHINE = List.of(
            new LoadCandidate.Cost(
                    "CPU per publication", "µs", () -> MachineUsage.now().map(use -> use.cpuMillis() * 1e3)),
            new LoadCandidate.Cost("bytes between processes per publication", "bytes", () -> MachineUsage.now()
                    .map(use -> (double) use.loopbackBytes())));

    private final RunId run = RunId.random();

    @Mixin
    private PostgisOptions postgis;

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(500, 10, 200, 128);

    @Mixin
    private BaselineOptions baseline;

    @Option(names = "--zones", description = "zones, each with one subscriber")
    @Range(min = 2, max = 1_000)
    private int zones = 20;

    @Option(names = "--entities", description = "entities in all zones together")
    @Range(max = 100_000)
    private int entities = 1_000;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (StackFixture fixture = StackFixture.open(stack, progress)) {
            Optional<MqttAddress> named = baseline.plain();
            compare(fixture, named.isPresent() ? named.get() : fixture.plainBroker(), result);
        }
        result.note("CPU and bytes: of the whole machine, and only if all brokers were started for the run");
    }

    @SuppressWarnings("try") // the entities and the service only have to exist meanwhile
    private void compare(StackFixture fixture, MqttAddress plain, Result.Builder result)
            throws MeasurementException, InterruptedException {
        // Ids add to the measured bytes, so they have the long unique prefix only on a stack that others may use.
        String ids = fixture.isExternal() ? run.prefix() : "perf";
        GridWorld world = new GridWorld(ids, zones + entities, zones, seed);
        List<PhysicalEntity> all = world.entities();
        // The order is reversed so that zone 0 is written last. Once the stack knows that zone, it knows all entities.
        List<PhysicalEntity> reversed = new ArrayList<>(all);
        Collections.reverse(reversed);
        String prefix = run.prefix();
        progress.line("adding " + entities + " entities in " + zones + " zones, ids " + ids + "/…");
        try (TemporaryEntities added = TemporaryEntities.add(fixture, ids, reversed, world.descriptor(0));
                ZoneQueries queries =
                        ZoneQueries.fill(postgis.server(), all.subList(0, zones), all.subList(zones, all.size()));
                QueryService service =
                        QueryService.start(plain, prefix + "/query", baseline.qos, WORKERS, world, queries);
                Load spatial = open(fixture.edge(), world, Way.SPATIAL);
                Load topics = open(plain, world, Way.TOPICS);
                Load broadcast = open(plain, world, Way.ALL);
                Load query = open(plain, world, Way.QUERY)) {
            List<LoadCandidate.Cost> costs =
                    fixture.isExternal() || baseline.plain().isPresent() ? List.of() : MACHINE;
            LoadCandidate.compare(
                    List.of(
                            new LoadCandidate("Hereabouts", spatial, costs),
                            new LoadCandidate("topic per entity", topics, costs),
                            new LoadCandidate("broadcast", broadcast, costs),
                            new LoadCandidate("query per publication", query, costs)),
                    load,
                    progress,
                    result);
        }
    }

    /**
     * The ways in which a subscriber can get the publications of its zone: by a neighborhood ({@code SPATIAL}), by one
     * topic filter per entity ({@code TOPICS}), by filtering all publications itself ({@code ALL}), or from a
     * {@link QueryService} ({@code QUERY}).
     */
    private enum Way {
        SPATIAL,
        TOPICS,
        ALL,
        QUERY
    }

    private Load open(MqttAddress broker, GridWorld world, Way way) throws MeasurementException, InterruptedException {
        String prefix = run.prefix() + "/" + way.name().toLowerCase(Locale.ROOT);
        return Load.open(
                broker,
                new Load.Plan(
                        run.value(),
                        prefix,
                        IntStream.range(0, entities).mapToObj(world::id).toList(),
                        way == Way.SPATIAL,
                        1,
                        IntStream.range(0, zones)
                                .mapToObj(zone -> subscriber(world, way, prefix, zone))
                                .toList(),
                        baseline.qos,
                        load.payload,
                        seed));
    }

    private Load.Subscriber subscriber(GridWorld world, Way way, String prefix, int zone) {
        IntPredicate inZone = road -> world.zoneOf(road) == zone;
        List<String> topicFilters =
                switch (way) {
                    case SPATIAL, ALL -> List.of(prefix + "/#");
                    case TOPICS ->
                        IntStream.range(0, entities)
                                .filter(inZone)
                                .mapToObj(road -> prefix + "/" + road)
                                .toList();
                    case QUERY -> List.of(QueryService.topicFilter(prefix, world.zoneId(zone)));
                };
        String descriptor = way == Way.SPATIAL ? world.descriptor(zone) : null;
        return new Load.Subscriber(
                topicFilters.stream()
                        .map(filter -> new Load.Subscription(filter, descriptor))
                        .toList(),
                inZone,
                way == Way.ALL);
    }
}
