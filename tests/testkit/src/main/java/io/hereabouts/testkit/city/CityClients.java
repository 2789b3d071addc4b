package io.hereabouts.testkit.city;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.testkit.oracle.Subscribed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;

/**
 * A test workload for a {@link SeededCity}: numbered clients that subscribe to overlapping neighborhoods around the
 * city's zones, and the entities and topic names to publish for them. Immutable.
 *
 * @param count the number of clients, from 1 to {@value #MAX_COUNT}
 * @param qos returns the QoS with which the client with a given number subscribes
 * @param weight how many deliveries a publication causes
 */
public record CityClients(SeededCity city, int count, IntUnaryOperator qos, Weight weight) {

    public static final int MAX_COUNT = 100;

    private static final List<String> KINDS = List.of("speed", "count", "occupancy", "alarm");
    private static final int NEIGHBORHOODS_EACH = 4;
    private static final String PREFIX = "client-";

    public enum Weight {
        /**
         * Four neighborhoods for each client, and two plain subscriptions. With ten clients, a publication is delivered
         * two or three times on average.
         */
        FULL,
        /** Two neighborhoods for each client. With ten clients, one in three or four publications is delivered. */
        LIGHT
    }

    public CityClients {
        if (count < 1 || count > MAX_COUNT) {
            throw new IllegalArgumentException(count + " clients, expected 1 to " + MAX_COUNT);
        }
    }

    /**
     * Returns the subscriptions of all clients, each with its descriptor as JSON. The descriptor is empty for a plain
     * subscription. A client's neighborhoods overlap with each other, and with those of the next client.
     */
    public Map<Subscribed, String> subscriptions(Function<String, NeighborhoodDescriptor> parser) {
        Map<Subscribed, String> subscriptions = new LinkedHashMap<>();
        if (weight == Weight.FULL) {
            subscriptions.put(Subscribed.plain(name(0), "traffic/north/alarm", qos.applyAsInt(0)), "");
            subscriptions.put(Subscribed.plain(name(1), "traffic/+/occupancy", qos.applyAsInt(1)), "");
        }
        int step = weight == Weight.FULL ? 1 : 2;
        for (int c = 0; c < count; c++) {
            for (int n = step - 1; n < NEIGHBORHOODS_EACH; n += step) {
                int zone = 1 + (7 * c + 11 * n) % (city.size() * city.size());
                String descriptor = "{\"stages\":[{\"references\":[\"zone/" + zone
                        + "\"],\"categories\":[\"detector\"],\"where\":{\"relation\":\"dwithin\",\"distance\":"
                        + (700 + 40 * c + 10 * n) + "}}]}";
                String filter = n % 2 == 0 ? "traffic/#" : "traffic/+/" + KINDS.get(c % KINDS.size());
                subscriptions.put(
                        Subscribed.neighborhood(name(c), filter, "n" + n, parser.apply(descriptor), qos.applyAsInt(c)),
                        descriptor);
            }
        }
        return subscriptions;
    }

    /** Returns the ids of the entities to publish for, which are the city's traffic detectors. */
    public List<String> entities() {
        return city.entities().stream()
                .filter(e -> e.isA(Category.of("detector")))
                .map(e -> e.id().value())
                .toList();
    }

    /** Returns a random topic name of this workload, such as {@code traffic/north/speed}. */
    public static String topic(Random random) {
        return "traffic/" + (random.nextBoolean() ? "north" : "south") + "/" + KINDS.get(random.nextInt(KINDS.size()));
    }

    /** Returns the client id for a client number, such as {@code client-3}. */
    public static String name(int number) {
        return PREFIX + number;
    }

    /** Returns the client number for a client id. This is the inverse of {@link #name}. */
    public static int number(String name) {
        return Integer.parseInt(name.substring(PREFIX.length()));
    }
}
