package io.hereabouts.perf.papers;

import java.util.List;
import java.util.Random;

/**
 * The workloads of GeoBroker and DisGB (Hasenburg and Bermbach, 2020), as their clients' actions in time. Distances are
 * in metres and times in seconds.
 */
enum GeoWorkload {
    /** Hikers publish and subscribe around themselves, with both kinds of geofence. */
    HIKING {
        @Override
        void run(Client client, Random random, int number) {
            client.subscribe("road", 500);
            client.subscribe("text", random.nextDouble(1_000, 50_000));
            while (client.walk(random)) {
                if (random.nextDouble() < 0.1) {
                    client.publish("road", 500);
                }
                if (random.nextDouble() < 0.5) {
                    client.publish("text", random.nextDouble(1_000, 50_000));
                }
            }
        }
    },

    /** Sensors publish, and subscribers choose by geofences. */
    OPEN_DATA {
        @Override
        void run(Client client, Random random, int number) {
            List<String> topics = List.of("temperature", "humidity", "pressure");
            if (number % 3 == 0) {
                topics.forEach(topic -> client.subscribe(topic, random.nextDouble(1_000, 100_000)));
                while (client.pause(random.nextDouble(3, 6))) {
                    if (random.nextDouble() < 0.1) {
                        client.move(random, random.nextDouble(500, 100_000));
                    }
                }
            } else {
                while (client.pause(random.nextDouble(5, 15))) {
                    client.publish(topics.get(random.nextInt(topics.size())), Client.NO_GEOFENCE);
                }
            }
        }
    },

    /** Publishers choose their audience by geofences; subscriptions have none. */
    CONTEXT_BASED {
        @Override
        void run(Client client, Random random, int number) {
            if (number % 3 == 0) {
                List.of("temperature", "announcement").forEach(topic -> client.subscribe(topic, Client.NO_GEOFENCE));
                boolean walking = true;
                while (walking) {
                    walking = client.walk(random);
                }
                return;
            }
            while (client.pause(random.nextDouble(10, 60))) {
                if (number % 3 == 1) {
                    client.publish("temperature", random.nextDouble(1_000, 25_000));
                } else {
                    client.publish("announcement", random.nextDouble(10_000, 100_000));
                }
            }
        }
    };

    /** Records what one client does. */
    interface Client {
        double NO_GEOFENCE = -1;

        /** @param metres of an {@code AROUND} geofence, or {@link #NO_GEOFENCE} */
        void subscribe(String topic, double metres);

        void publish(String topic, double metres);

        void move(Random random, double metres);

        /** Returns whether the run goes on. */
        boolean pause(double seconds);

        /** One leg at 2 to 8 km/h; returns whether the run goes on. */
        default boolean walk(Random random) {
            double seconds = random.nextDouble(5, 30);
            boolean goesOn = pause(seconds);
            if (goesOn) {
                move(random, seconds * random.nextDouble(2, 8) / 3.6);
            }
            return goesOn;
        }
    }

    abstract void run(Client client, Random random, int number);
}
