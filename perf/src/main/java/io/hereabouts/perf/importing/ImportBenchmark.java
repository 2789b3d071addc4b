package io.hereabouts.perf.importing;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.perf.harness.TimedRun;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf import}, which measures the CPU time and the peak memory of {@code world import}. */
@Command(
        name = "import",
        description = {
            "Measures the CPU time and the peak memory of 'world import'.",
            "The launcher imports a CSV file of points into Kafka, and then imports it again. The baseline is ogr2ogr,"
                    + " which converts the file to a GeoPackage. A smaller table is imported as CSV and as a workbook.",
            "Needs GDAL and GNU time."
        },
        footer = "hereabouts perf import --rows 100000")
public final class ImportBenchmark extends Benchmark {

    private static final List<String> KINDS = List.of("bakery", "warehouse", "workshop", "office", "depot");

    @Option(names = "--rows", description = "rows of the CSV file")
    @Range(min = 1, max = 10_000_000)
    private int rows = 900_000;

    @Option(names = "--workbook-rows", description = "rows of the workbook")
    @Range(min = 1, max = 1_000_000)
    private int workbookRows = 100_000;

    @Option(names = "--rounds", description = "measurements of each command")
    @Range(min = 1, max = 100)
    private int rounds = 3;

    private final Map<String, List<TimedRun>> runs = new LinkedHashMap<>();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (TempDirectory temporary = TempDirectory.create();
                ChildProcess broker = Processes.kafka(temporary.path().resolve("kafka"))) {
            Path directory = temporary.path();
            String large = writeTable(directory.resolve("large.csv"), rows);
            String small = writeTable(directory.resolve("small.csv"), workbookRows);
            String workbook = directory.resolve("small.xlsx").toString();
            TimedRun.of(directory, List.of("ogr2ogr", "-oo", "AUTODETECT_TYPE=YES"), List.of(workbook, small));
            String kafka = broker.endpoint("kafka");
            for (int round = 0; round < rounds; round++) {
                record("ogr2ogr", convert(directory, large));
                List<String> world = newWorld(directory, kafka, "large" + round);
                record("import", importFile(directory, large, world));
                record("import again", importFile(directory, large, world));
                record("small CSV", importFile(directory, small, newWorld(directory, kafka, "small" + round)));
                record("workbook", importFile(directory, workbook, newWorld(directory, kafka, "workbook" + round)));
            }
            runs.forEach((name, all) -> result.figure(cpu(name))
                    .figure(Measurement.each(name + ": peak memory", "MB", all, TimedRun::peakMegabytes)));
            result.figure(Measurement.ratio("CPU time, import ÷ ogr2ogr", cpu("import"), cpu("ogr2ogr")))
                    .figure(Measurement.ratio("CPU time, import again ÷ ogr2ogr", cpu("import again"), cpu("ogr2ogr")))
                    .figure(Measurement.ratio("CPU time, workbook ÷ small CSV", cpu("workbook"), cpu("small CSV")))
                    .invariant("import: new entities", (long) rounds * rows, sum("import", "added"))
                    .invariant("import again: unchanged", (long) rounds * rows, sum("import again", "unchanged"))
                    .invariant("small CSV: new entities", (long) rounds * workbookRows, sum("small CSV", "added"))
                    .invariant("workbook: new entities", (long) rounds * workbookRows, sum("workbook", "added"));
        } catch (IOException e) {
            throw new MeasurementException("cannot use the temporary directory", e);
        }
    }

    private String writeTable(Path file, int count) throws IOException {
        Random random = new Random(seed);
        try (BufferedWriter out = Files.newBufferedWriter(file)) {
            out.write("id,name,kind,street,capacity,lon,lat\n");
            for (int id = 1; id <= count; id++) {
                out.write(String.format(
                        Locale.ROOT,
                        "%d,Site %d,%s,Mühlweg %d,%d,%.6f,%.6f\n",
                        id,
                        id,
                        KINDS.get(random.nextInt(KINDS.size())),
                        random.nextInt(1, 200),
                        random.nextInt(500),
                        random.nextDouble(6, 15),
                        random.nextDouble(47, 55)));
            }
        }
        return file.toString();
    }

    private static TimedRun convert(Path directory, String csv) throws IOException, MeasurementException {
        Path target = directory.resolve("large.gpkg");
        Files.deleteIfExists(target);
        return TimedRun.of(
                directory,
                List.of("ogr2ogr", "-oo", "X_POSSIBLE_NAMES=lon", "-oo", "Y_POSSIBLE_NAMES=lat"),
                List.of("-a_srs", "EPSG:4326", target.toString(), csv));
    }

    /** Creates the Kafka topics of an empty world model, and returns the options that select it. */
    private static List<String> newWorld(Path directory, String kafka, String name)
            throws IOException, MeasurementException {
        List<String> options =
                List.of("--kafka=" + kafka, "--set=world.kind=memory", "--set=topics.prefix=" + name + ".");
        TimedRun.of(directory, List.of(Processes.launcher().toString(), "topics", "init"), options);
        return options;
    }

    private static TimedRun importFile(Path directory, String file, List<String> world)
            throws IOException, MeasurementException {
        return TimedRun.of(
                directory, List.of(Processes.launcher().toString(), "world", "import", file, "--json"), world);
    }

    private void record(String name, TimedRun run) {
        runs.computeIfAbsent(name, _ -> new ArrayList<>()).add(run);
        progress.line(String.format(Locale.ROOT, "  %s: %.1f s, %.0f MB", name, run.cpuSeconds(), run.peakMegabytes()));
    }

    private Measurement cpu(String name) {
        return Measurement.each(name + ": CPU time", "s", runs.getOrDefault(name, List.of()), TimedRun::cpuSeconds);
    }

    /** Adds up a count in the JSON summaries of the imports, each of which follows the command's guesses. */
    private long sum(String name, String count) throws IOException {
        long sum = 0;
        for (TimedRun run : runs.getOrDefault(name, List.of())) {
            String json = run.output().substring(run.output().indexOf('{'));
            sum += JsonMappers.PLAIN.readTree(json).path(count).asLong();
        }
        return sum;
    }
}
