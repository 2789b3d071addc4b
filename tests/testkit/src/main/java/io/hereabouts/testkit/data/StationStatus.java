package io.hereabouts.testkit.data;

import io.hereabouts.testkit.process.Command;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;

/**
 * Successive versions of the file {@code station_status.json} of a bike-sharing system (GBFS 2.3), each as a JSON
 * document. Stateless.
 */
public final class StationStatus {

    private static final int DOCKS = 20;
    private static final long MIDNIGHT = 1_691_712_000;

    private StationStatus() {}

    /** Returns a day of the system in Oslo; see {@link PublishedData#require}. Needs the program {@code xz}. */
    public static List<String> ofOslo() {
        Path file = PublishedData.require("feeds").resolve("feeds/oslo-station-status-2023-08-11.ndjson.xz");
        return Command.run(List.of("xz", "-dc", file.toString()))
                .requireSuccess()
                .lines()
                .toList();
    }

    /**
     * Generates versions that are 1 to 15 minutes apart, and begin at midnight UTC. The stations have the ids 0, 1, 2
     * and so on. From one version to the next, the bikes of a station may change, or its free docks, or both.
     */
    public static List<String> generate(long seed, int stations, int versions) {
        Random random = new Random(seed);
        int[] bikes = random.ints(stations, 0, DOCKS).toArray();
        int[] docks = random.ints(stations, 0, DOCKS).toArray();
        List<String> answers = new ArrayList<>();
        for (long time = MIDNIGHT; answers.size() < versions; time += 60 + random.nextInt(840)) {
            StringJoiner list = new StringJoiner(",");
            for (int i = 0; i < stations; i++) {
                bikes[i] = random.nextInt(3) == 0 ? random.nextInt(DOCKS) : bikes[i];
                docks[i] = random.nextInt(3) == 0 ? random.nextInt(DOCKS) : docks[i];
                list.add("{\"station_id\": \"%d\", \"num_bikes_available\": %d, \"num_docks_available\": %d}"
                        .formatted(i, bikes[i], docks[i]));
            }
            answers.add("{\"last_updated\": %d, \"ttl\": 10, \"version\": \"2.3\", \"data\": {\"stations\": [%s]}}"
                    .formatted(time, list));
        }
        return answers;
    }
}
