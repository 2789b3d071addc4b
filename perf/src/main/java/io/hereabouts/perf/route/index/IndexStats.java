package io.hereabouts.perf.route.index;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.hereabouts.perf.harness.MeasurementException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Statistics of a filled index, passed from the JVM that filled it to the one that reports.
 *
 * @param pairs exactly how many were added
 * @param fillSeconds with making the ids
 * @param heap bytes used after garbage collection, less what was used before
 * @param gauge bytes that it believes to take
 * @param checked answers that were compared with the computed ones
 * @param right how many of them were equal
 * @param cpuNanos CPU time of a lookup in each round, those that are not counted included
 */
record IndexStats(
        long pairs, double fillSeconds, long heap, long gauge, int checked, int right, List<Double> cpuNanos) {

    private static final JsonMapper MAPPER = JsonMapper.builder().build();
    private static final String FILE = "stats.json";

    IndexStats withCpuNanos(List<Double> rounds) {
        return new IndexStats(pairs, fillSeconds, heap, gauge, checked, right, List.copyOf(rounds));
    }

    void write(Path directory) throws IOException {
        MAPPER.writeValue(directory.resolve(FILE).toFile(), this);
    }

    static IndexStats read(Path directory) throws MeasurementException {
        try {
            return MAPPER.readValue(directory.resolve(FILE).toFile(), IndexStats.class);
        } catch (IOException e) {
            throw new MeasurementException("the JVM that fills an index wrote no statistics", e);
        }
    }
}
