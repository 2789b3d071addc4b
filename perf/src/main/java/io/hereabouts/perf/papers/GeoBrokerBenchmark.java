package io.hereabouts.perf.papers;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.index.DirectInterests;
import io.hereabouts.model.index.FilterIndex;
import io.hereabouts.model.index.Matches;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.kafka.Keys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf papers geobroker}. For each {@link GeoWorkload}, it counts the messages that routers would
 * send to edges in three cities. It compares routing by regions with sending each edge everything that matches its
 * topic filters. The benchmark runs the router's real index in simulated time, without Kafka.
 */
@Command(
        name = "geobroker",
        description = {
            "Runs the three workloads of GeoBroker.",
            "Simulates edges in Columbus, Frankfurt and Paris, and counts the messages from routers to"
                    + " edges, with and without regions."
        },
        footer = "hereabouts perf papers geobroker --minutes 5")
final class GeoBrokerBenchmark extends Benchmark {

    private static final List<Location> CITIES = List.of(
            new Location(-82.999083, 39.961332), new Location(8.663124, 50.106732), new Location(2.359708, 48.877366));

    /** The radius around its city within which a client stays. */
    private static final double AREA_METRES = 200_000;

    private static final byte[] KEY = Keys.ofPublisher("").getBytes(StandardCharsets.UTF_8);

    @Option(names = "--clients", description = "clients of each city")
    @Range(max = 10_000)
    private int clients = 1_200;

    @Option(names = "--minutes", description = "simulated time")
    @Range(max = 600)
    private int minutes = 15;

    private record Event(double at, Runnable action) {}

    @Override
    protected void measure(Result.Builder result) {
        for (GeoWorkload workload : GeoWorkload.values()) {
            String name = workload.name().toLowerCase(Locale.ROOT).replace('_', ' ');
            progress.line(name);
            Run run = new Run();
            Random random = new Random(seed);
            for (int number = 0; number < clients * CITIES.size(); number++) {
                workload.run(run.new Client(number / clients, random), random, number);
            }
            run.events.stream()
                    .sorted(Comparator.comparingDouble(Event::at))
                    .forEach(event -> event.action().run());
            Measurement with = Measurement.single(name + ": to edges, with regions", "messages", run.withRegions);
            Measurement without = Measurement.single(name + ": to edges, without", "messages", run.withoutRegions);
            result.figure(Measurement.single(name + ": published", "messages", run.published))
                    .figure(with)
                    .figure(without)
                    .figure(Measurement.ratio(name + ": with ÷ without", with, without))
                    .figure(Measurement.single(name + ": to other cities, with regions", "messages", run.toOthers))
                    .figure(Measurement.single(name + ": interests written", "records", run.interestsWritten))
                    .invariant(name + ": publications that an edge needed and was not sent", 0, run.missed);
        }
        result.note("regions select by location, so they save nothing for subscriptions without a geofence");
    }

    private static Location toward(Location from, Random random, double metres) {
        GeodesicData to = Geodesic.WGS84.Direct(from.lat(), from.lon(), random.nextDouble(360), metres);
        return new Location(to.lon2, to.lat2);
    }

    private final class Run {
        final List<Event> events = new ArrayList<>();
        final DirectInterests interests = new DirectInterests();
        final FilterIndex router = new FilterIndex(1_000, 1 << 20, edge -> true, interests);
        final Map<Interest, Integer> holders = new HashMap<>();
        final Map<String, Set<EdgeId>> subscribedAt = new HashMap<>();
        final FenceIndex<Subscription> fences = new FenceIndex<>();
        final Matches matches = new Matches();
        int published;
        int withRegions;
        int withoutRegions;
        /** The messages to edges other than the publisher's, which DisGB counts as messages between brokers. */
        int toOthers;

        int interestsWritten;
        int missed;

        void publish(String topic, Location location, EdgeId from) {
            byte[] name = topic.getBytes(StandardCharsets.UTF_8);
            router.lookup(KEY, name, 0, name.length, matches);
            router.lookupRegions(location.lon(), location.lat(), KEY, name, 0, name.length, matches);
            published++;
            withRegions += matches.edges();
            withoutRegions += subscribedAt.getOrDefault(topic, Set.of()).size();
            List<EdgeId> sentTo =
                    IntStream.range(0, matches.edges()).mapToObj(matches::edge).toList();
            toOthers += sentTo.size() - (sentTo.contains(from) ? 1 : 0);
            fences.forEachCandidate(
                    location,
                    each -> missed += each.needs(topic, location) && !sentTo.contains(each.interest.edge()) ? 1 : 0);
        }

        void hold(Interest interest, int change) {
            int now = holders.merge(interest, change, Integer::sum);
            if (now == 0) {
                interests.remove(interest);
                interestsWritten++;
            } else if (now == change) {
                interests.add(interest);
                interestsWritten++;
            }
        }

        /**
         * A simulated subscription whose geofence follows its client. As on a real edge, its interest stays in one
         * region until the geofence no longer fits into that region.
         */
        final class Subscription {
            final double metres;
            Interest interest;

            @Nullable
            Circle area;

            FenceIndex.@Nullable Entry<Subscription> entry;

            Subscription(String topic, double metres, EdgeId edge, Location at) {
                this.metres = metres;
                this.interest = new Interest(
                        metres < 0
                                ? NeighborhoodId.EVERYWHERE
                                : Region.of(new Circle(at, metres)).id(),
                        TopicFilter.parse(topic),
                        edge);
                subscribedAt.computeIfAbsent(topic, absent -> new HashSet<>()).add(edge);
                hold(interest, 1);
            }

            void follow(Location to) {
                if (metres < 0) {
                    return;
                }
                Circle circle = new Circle(to, metres);
                area = circle;
                Optional.ofNullable(entry).ifPresent(fences::remove);
                entry = fences.add(circle, this);
                if (!Region.holds(interest.neighborhood(), circle)) {
                    Interest before = interest;
                    interest = new Interest(Region.of(circle).id(), before.topicFilter(), before.edge());
                    hold(interest, 1);
                    hold(before, -1);
                }
            }

            boolean needs(String topic, Location location) {
                return interest.topicFilter().matches(topic) && area != null && area.covers(location);
            }
        }

        final class Client implements GeoWorkload.Client {
            final Location city;
            final EdgeId edge;
            final List<Subscription> subscriptions = new ArrayList<>();
            Location location;
            double now;

            Client(int city, Random random) {
                this.city = CITIES.get(city);
                this.edge = EdgeId.of("edge-" + city);
                this.location = toward(this.city, random, AREA_METRES * Math.sqrt(random.nextDouble()));
            }

            @Override
            public void subscribe(String topic, double metres) {
                Subscription subscription = new Subscription(topic, metres, edge, location);
                subscription.follow(location);
                subscriptions.add(subscription);
            }

            /**
             * Schedules a publication at the client's location. The radius of its geofence is ignored, because that
             * geofence is tested on the subscribers' edges and does not affect routing.
             */
            @Override
            public void publish(String topic, double metres) {
                Location at = location;
                events.add(new Event(now, () -> Run.this.publish(topic, at, edge)));
            }

            @Override
            public void move(Random random, double metres) {
                Location to = toward(location, random, metres);
                if (to.distance(city) <= AREA_METRES) {
                    location = to;
                    events.add(new Event(now, () -> subscriptions.forEach(each -> each.follow(to))));
                }
            }

            @Override
            public boolean pause(double seconds) {
                now += seconds;
                return now < minutes * 60;
            }
        }
    }
}
