package io.hereabouts.perf.replay;

import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayFailedException;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.publish.PublicationSink;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.avro.Publication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf replay}, which reads, maps and sorts a CSV file on one thread, without MQTT or Kafka. */
@Command(
        name = "replay",
        description = {
            "Measures how many rows per second a replay converts with expressions.",
            "The baseline is a mapping that has only JSON Pointers."
        },
        footer = "hereabouts perf replay --rows 100000")
public final class ReplayBenchmark extends Benchmark {

    private static final int ROUNDS = 5;
    private static final String COMMON = "entity: 'bus/{/id}'\nto: 'buses/{/id}'\ntime: /at\n";
    private static final String POINTERS = COMMON + "location: {lon: /x, lat: /y}\nfields: {speed: /speed}";
    private static final String EXPRESSIONS =
            COMMON + "location: {lon: /x, lat: /y, when: payload.speed < 99}\nfields: {speed: payload.speed * 3.6}";

    @Option(names = "--rows", description = "rows of the file")
    @Range(max = 1_000_000)
    private int rows = 200_000;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException {
        List<Double> pointers = new ArrayList<>();
        List<Double> expressions = new ArrayList<>();
        CountingSink sink = new CountingSink();
        try (TempDirectory directory = TempDirectory.create()) {
            Path file = Files.writeString(directory.path().resolve("buses.csv"), csv());
            // The first round is the warm-up.
            for (int round = 0; round <= ROUNDS; round++) {
                pointers.add(rate(file, POINTERS, sink));
                expressions.add(rate(file, EXPRESSIONS, sink));
            }
        } catch (IOException | InvalidDocumentException | ReplayFailedException e) {
            throw new MeasurementException("the replay failed: " + e.getMessage());
        }
        var baseline = new Measurement("pointers", "rows/s", pointers.subList(1, ROUNDS + 1));
        var candidate = new Measurement("expressions", "rows/s", expressions.subList(1, ROUNDS + 1));
        result.figure(baseline)
                .figure(candidate)
                .figure(Measurement.ratio("expressions, ÷ pointers", candidate, baseline))
                .invariant("rows sent", 2L * (ROUNDS + 1) * rows, sink.acknowledged());
    }

    private CharSequence csv() {
        Random random = new Random(seed);
        StringBuilder csv = new StringBuilder("id,at,x,y,speed\n");
        for (int i = 0; i < rows; i++) {
            csv.append(i % 500).append(',').append(1_700_000_000 + i);
            csv.append(",13.").append(random.nextInt(100_000)).append(",52.").append(random.nextInt(100_000));
            csv.append(',').append(random.nextInt(30)).append('\n');
        }
        return csv;
    }

    private double rate(Path file, String mapping, PublicationSink sink)
            throws IOException, InvalidDocumentException, ReplayFailedException {
        ReplayConfig config = ReplayConfig.of(List.of(file), RowMapping.parse(mapping));
        long start = System.nanoTime();
        Replay.run(config, sink, PaceClock.SYSTEM, ReplayProgress.SILENT);
        return rows * 1e9 / (System.nanoTime() - start);
    }

    private static final class CountingSink implements PublicationSink {
        private long sent;

        @Override
        public void send(EntityId entity, Publication publication) {
            sent++;
        }

        @Override
        public void flush() {}

        @Override
        public long acknowledged() {
            return sent;
        }

        @Override
        public void close() {}
    }
}
