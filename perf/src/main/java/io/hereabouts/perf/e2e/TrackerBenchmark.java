package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.e2e.FleetLoad.Mode;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.GeometryFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command {@code perf e2e tracker}. Each case starts stacks of its own. A candidate and its baselines
 * take turns, so that each ratio comes from rounds that are close in time.
 */
@Command(
        name = "tracker",
        description = {
            "Measures the throughput of the tracker.",
            "The case collections measures fixes per second, and deliveries per second while the"
                    + " tracker runs. The baselines are the same geofences as subscriptions with detect, a smaller"
                    + " collection, and a stack without a tracker. The case alarms measures the cost of ten alarms."
        },
        footer = "hereabouts perf e2e tracker collections --vehicles 1000")
final class TrackerBenchmark extends Benchmark {

    /** The cases, in the order in which they run. */
    enum Case {
        COLLECTIONS,
        ALARMS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final GeometryFactory GEOMETRIES = new GeometryFactory();
    private static final Duration TRACKER_TIMEOUT = Duration.ofMinutes(2);
    private static final long LAG_POLL_MILLIS = 20;

    /**
     * The location of the site that is imported last, far from all others. An event for this site shows that the
     * tracker has loaded the whole collection.
     */
    private static final Location LAST_SITE = new Location(10, 10);

    private static final String AT_LAST_SITE =
            """
            {"stages": [{"references": ["site/last"], "categories": ["site"], "where": {"relation": "intersects"}}]}""";

    private static final String COLLECTION =
            """
              %s:
                geofences: {stages: [{categories: [site]}]}
                distance: %d
                topic: '%1$s/#'
                detect: enter,exit
                hysteresis: 0
            """;

    /** Ten alarms that test every fix of the load {@code telemetry}. Only the first one is ever raised. */
    private static final String TEN_ALARMS =
            """
            alarms:
              telemetry-alarm: {%1$s, raise: 'payload.speed > 100'}
              crawling: {%1$s, raise: 'payload.speed < 1', for: 600}
              low-fuel: {%1$s, raise: 'payload.fuel < 10', clear: 'payload.fuel > 20'}
              overfilled: {%1$s, raise: 'payload.fuel > 100'}
              hot: {%1$s, raise: 'payload.temperature > 110', clear: 'payload.temperature < 100'}
              cold: {%1$s, raise: 'payload.temperature < 20 && payload.rpm > 3000'}
              overrevving: {%1$s, raise: 'payload.rpm > 5000', for: 10}
              stalled: {%1$s, raise: 'payload.rpm == 0'}
              open-door: {%1$s, raise: "payload.door == 'open' && payload.speed > 5"}
              open-at-site: {%1$s, collection: telemetry, raise: "payload.door == 'open'"}
            """
                    .formatted("topic: 'telemetry/#'");

    @Parameters(
            paramLabel = "CASE",
            showDefaultValue = Visibility.NEVER,
            description = "${COMPLETION-CANDIDATES}; default: all")
    private List<Case> cases = List.of(Case.values());

    @Option(names = "--vehicles", description = "vehicles that send fixes in turn")
    @Range(max = 100_000)
    private int vehicles = 10_000;

    @Option(names = "--sites", description = "geofences of the collection, and subscriptions with detect")
    @Range(max = 100_000)
    private int sites = 10_000;

    @Option(names = "--many-sites", description = "geofences of the large collection")
    @Range(max = 900_000)
    private int manySites = 500_000;

    @Option(names = "--window", description = "fixes in flight; with fewer, the latency of events limits the rate")
    @Range(max = 1_000_000)
    private int window = 40_000;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 6;

    @Option(names = "--warm-up", description = "seconds at full speed for each stack before the first round")
    @Range(min = 0, max = 3_600)
    private int warmUp = 60;

    @Option(names = "--rounds", description = "rounds of each candidate")
    @Range(max = 100)
    private int rounds = 3;

    /** Runs one round of a candidate, and returns its fixes per second. */
    private interface Run {
        double during(Duration duration) throws IOException, MeasurementException, InterruptedException;
    }

    /**
     * One of the compared loads, with its rate in each round.
     *
     * @param loadsOfStack the number of candidates on the same stack, which divide its warm-up time among them
     */
    private record Candidate(String name, int loadsOfStack, Run run, List<Double> rates) {
        Candidate(String name, int loadsOfStack, Run run) {
            this(name, loadsOfStack, run, new ArrayList<>());
        }

        Measurement measurement() {
            return new Measurement(name, "/s", rates);
        }
    }

    /** The stacks and the loads of the running case. */
    private Started started = new Started();

    private final List<FleetLoad> loads = new ArrayList<>();

    @Override
    protected Map<String, String> parameters() {
        return Map.of("cases", commaSeparated(cases));
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        for (Case each : EnumSet.copyOf(cases)) {
            progress.line(each.toString());
            try (Started ofCase = new Started()) {
                started = ofCase;
                switch (each) {
                    case COLLECTIONS -> collections(result);
                    case ALARMS -> alarms(result);
                }
                loads.forEach(load -> load.invariants(result));
                loads.clear();
            } catch (IOException | InvalidSettingsException e) {
                throw new MeasurementException("cannot run the fleet", e);
            }
        }
    }

    /**
     * Compares a geofence collection with {@code detect} subscriptions and with a larger collection, and measures how
     * much the tracker slows down ordinary deliveries.
     */
    private void collections(Result.Builder result)
            throws IOException, InvalidSettingsException, MeasurementException, InterruptedException {
        Fleet fleet = new Fleet(sites, vehicles, seed);
        Fleet largeFleet = new Fleet(manySites, vehicles, seed);
        StackFixture untracked = started.add(StackFixture.open(new StackOptions(), progress));
        // The load that measures deliveries has its own collection, so that the tracker also does its full work for
        // each of that load's fixes.
        TrackedStack small = new TrackedStack(fleet, "collection", "tracked");
        TrackedStack large = new TrackedStack(largeFleet, "large");

        Candidate detect =
                new Candidate("fixes, detect", 2, delivering(load(untracked, "detect", Mode.DETECT, fleet), null));
        Candidate collection = new Candidate(
                "fixes, collection", 2, tracking(load(small.fixture, "collection", Mode.COLLECTION, fleet), small));
        Candidate many = new Candidate(
                "fixes, large collection",
                1,
                tracking(load(large.fixture, "large", Mode.COLLECTION, largeFleet), large));
        Candidate without = new Candidate(
                "deliveries without tracker", 2, delivering(load(untracked, "untracked", Mode.FIXES, fleet), null));
        Candidate with = new Candidate(
                "deliveries with tracker", 2, delivering(load(small.fixture, "tracked", Mode.FIXES, fleet), small));
        List<Candidate> candidates = List.of(detect, collection, many, without, with);
        takeTurns(candidates);

        candidates.forEach(each -> result.figure(each.measurement()));
        Figures figures = new Figures(result, progress);
        figures.ratio("fixes, collection ÷ detect", collection.measurement(), detect.measurement());
        figures.ratio("fixes, large collection ÷ collection", many.measurement(), collection.measurement());
        figures.ratio("deliveries, with ÷ without tracker", with.measurement(), without.measurement());
    }

    /**
     * Compares two loads with the same fixes and equal collections, of which one matches the topic filters of ten
     * alarms. The loads share a stack, because two JVMs can differ by more than the cost of the alarms.
     */
    private void alarms(Result.Builder result)
            throws IOException, InvalidSettingsException, MeasurementException, InterruptedException {
        Fleet fleet = new Fleet(sites, vehicles, seed);
        TrackedStack stack = new TrackedStack(TEN_ALARMS, fleet, "plain", "telemetry");
        FleetLoad plain = load(stack.fixture, "plain", Mode.TELEMETRY, fleet);
        FleetLoad alarmed = load(stack.fixture, "telemetry", Mode.TELEMETRY, fleet);
        Candidate without = new Candidate("fixes without alarms", 2, tracking(plain, stack));
        Candidate with = new Candidate("fixes with ten alarms", 2, tracking(alarmed, stack));
        takeTurns(List.of(without, with));
        alarmed.awaitCountedEvent();

        result.figure(without.measurement());
        result.figure(with.measurement());
        Figures figures = new Figures(result, progress);
        figures.add("alarm events per 100 fixes", "", 100 * alarmed.eventsPerFix());
        figures.ratio("fixes, with ten alarms ÷ without", with.measurement(), without.measurement());
    }

    private FleetLoad load(StackFixture stack, String name, Mode mode, Fleet fleet)
            throws IOException, InterruptedException {
        progress.line("connecting and subscribing: " + name);
        FleetLoad load = started.add(new FleetLoad(stack.edge(), name, mode, fleet, window));
        load.connect();
        loads.add(load);
        return load;
    }

    /** Returns a round that is timed until the tracker has committed all fixes and their events have arrived. */
    private static Run tracking(FleetLoad load, TrackedStack stack) {
        return duration -> {
            long begin = System.nanoTime();
            long fixes = load.publishFor(duration);
            stack.awaitTracker();
            return fixes * 1e9 / (System.nanoTime() - begin);
        };
    }

    /**
     * Returns a round that is timed until the edge has delivered all fixes or their events.
     *
     * @param stack the stack whose tracker must catch up, untimed, before the next round; null if there is no tracker
     */
    private static Run delivering(FleetLoad load, @Nullable TrackedStack stack) {
        return duration -> {
            long begin = System.nanoTime();
            double rate = load.publishFor(duration) * 1e9 / (System.nanoTime() - begin);
            if (stack != null) {
                stack.awaitTracker();
            }
            return rate;
        };
    }

    private void takeTurns(List<Candidate> candidates) throws IOException, MeasurementException, InterruptedException {
        List<Candidate> order = new ArrayList<>(candidates);
        for (int round = warmUp > 0 ? 0 : 1; round <= rounds; round++) {
            if (round > 1) {
                // The order alternates, so that stacks that are still getting faster favor no candidate.
                Collections.reverse(order);
            }
            for (Candidate each : order) {
                double rate = each.run.during(
                        round == 0
                                ? Duration.ofSeconds(warmUp).dividedBy(each.loadsOfStack)
                                : Duration.ofSeconds(seconds));
                progress.line(Progress.round(round, rounds) + ", " + each.name + ": " + Math.round(rate) + "/s");
                if (round > 0) {
                    each.rates.add(rate);
                }
            }
        }
    }

    /** A stack with a tracker in the same process, as {@code hereabouts up} runs it. */
    private final class TrackedStack {
        private final StackFixture fixture;
        private final Wiring wiring;
        private final Admin admin;

        TrackedStack(Fleet fleet, String... collections)
                throws IOException, InvalidSettingsException, MeasurementException, InterruptedException {
            this(/* otherRules= */ "", fleet, collections);
        }

        /**
         * Starts the stack and imports the fleet's sites. Returns when the tracker has loaded all sites into each
         * collection.
         */
        TrackedStack(String otherRules, Fleet fleet, String... collections)
                throws IOException, InvalidSettingsException, MeasurementException, InterruptedException {
            String rules = Stream.of(collections)
                    .map(name -> COLLECTION.formatted(name, Fleet.RADIUS_METRES))
                    .collect(Collectors.joining("", "collections:\n", otherRules));
            Path file =
                    Files.writeString(started.add(TempDirectory.create()).path().resolve("rules.yaml"), rules);
            fixture = started.add(StackFixture.open(StackOptions.of(Map.of("rules.file", file.toString())), progress));
            wiring = fixture.wiring();
            admin = started.add(Admin.create(wiring.kafka().base("hereabouts-perf")));
            progress.line("importing " + fleet.sites().size() + " sites");
            List<PhysicalEntity> world = new ArrayList<>();
            fleet.sites().forEach(centre -> world.add(site("site/" + world.size(), centre)));
            world.add(site("site/last", LAST_SITE));
            started.add(TemporaryEntities.add(fixture, "site", world, AT_LAST_SITE));
            for (String collection : collections) {
                awaitEvent(collection);
            }
        }

        /** Publishes fixes at the last site, until the collection has caused an event. */
        private void awaitEvent(String collection) throws MeasurementException, InterruptedException {
            UserPropertyNames names = UserPropertyNames.DEFAULT;
            CountDownLatch entered = new CountDownLatch(1);
            long end = System.nanoTime() + TRACKER_TIMEOUT.toNanos();
            try (MqttTestClient probe = fixture.edge().connect("probe", event -> entered.countDown())) {
                MqttClients.subscribe(probe, TrackerTopics.EVENTS + collection + "/#", 1);
                do {
                    if (System.nanoTime() - end > 0) {
                        throw new MeasurementException("the tracker has not loaded the geofences within "
                                + TRACKER_TIMEOUT.toSeconds() + " s");
                    }
                    probe.publish(
                            collection + "/probe",
                            MqttQos.AT_LEAST_ONCE,
                            "",
                            names.entity(),
                            collection + "/probe",
                            names.location(),
                            LAST_SITE.toString());
                } while (!entered.await(1, TimeUnit.SECONDS));
            }
        }

        /** Waits until the tracker has committed all publications. */
        void awaitTracker() throws MeasurementException, InterruptedException {
            long end = System.nanoTime() + TRACKER_TIMEOUT.toNanos();
            try {
                while (new ConsumerGroups(admin)
                                .lag(
                                        wiring.topics().trackerGroup(),
                                        wiring.topics().publications())
                        > 0) {
                    if (System.nanoTime() - end > 0) {
                        throw new MeasurementException(
                                "the tracker has not caught up within " + TRACKER_TIMEOUT.toSeconds() + " s");
                    }
                    TimeUnit.MILLISECONDS.sleep(LAG_POLL_MILLIS);
                }
            } catch (ExecutionException e) {
                throw new MeasurementException("cannot read the lag of the tracker", e);
            }
        }
    }

    private static PhysicalEntity site(String id, Location centre) {
        return new PhysicalEntity(
                EntityId.of(id),
                GEOMETRIES.createPoint(new Coordinate(centre.lon(), centre.lat())),
                new TreeSet<>(List.of(Category.of("site"))));
    }
}
