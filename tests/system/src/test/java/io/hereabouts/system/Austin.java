package io.hereabouts.system;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.process.Background;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.locationtech.jts.geom.util.GeometryFixer;

/** Reads and replays the data set of Austin's buses, bus stops and council districts. */
final class Austin {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String HEADER = "vehicle_id,timestamp,speed,route_id,trip_id,latitude,longitude,trip_headsign";

    /** The number of bus positions to replay. The whole day has 45,386. */
    private static final int POSITIONS = Integer.getInteger("hereabouts.austin.positions", 10_000);

    private Austin() {}

    /** Returns the last bus positions of the day, in the order of time. */
    static List<String[]> positions(Path austin) throws IOException {
        List<String[]> day = day(austin);
        return day.subList(Math.max(0, day.size() - POSITIONS), day.size());
    }

    /** Returns all bus positions of the day, in the order of time. */
    static List<String[]> day(Path austin) throws IOException {
        return rows(austin.resolve("buses-2017-03-21.csv.gz")).stream()
                .sorted(Comparator.comparing(row -> row[1]))
                .toList();
    }

    /** Writes bus positions to a new CSV file in {@code directory}. */
    static Path write(List<String[]> positions, Path directory) throws IOException {
        return Files.write(
                Files.createTempFile(directory, "buses", ".csv"),
                Stream.concat(Stream.of(HEADER), positions.stream().map(row -> String.join(",", row)))
                        .toList());
    }

    /**
     * Replays rows of the bus positions in the background. The CSV file and the mapping are written to
     * {@code directory}.
     */
    static CompletableFuture<Void> replay(
            List<String[]> rows, int qos, KafkaConnection kafka, TopicCatalogue topics, Path directory)
            throws Exception {
        Path file = write(rows, directory);
        ObjectNode json = (ObjectNode)
                JSON.readTree(Path.of("../../docs/examples/austin-buses.json").toFile());
        RowMapping mapping = RowMapping.load(Files.writeString(
                directory.resolve("mapping.json"), json.put("qos", qos).toString()));
        return replay(file, mapping, kafka, topics);
    }

    static CompletableFuture<Void> replay(Path file, RowMapping mapping, KafkaConnection kafka, TopicCatalogue topics) {
        return Background.run(() -> {
            try (KafkaPublicationSink sink = KafkaPublicationSink.open(kafka, topics)) {
                Replay.run(ReplayConfig.of(List.of(file), mapping), sink, PaceClock.SYSTEM, ReplayProgress.SILENT);
            } catch (Exception e) {
                throw new CompletionException(e);
            }
        });
    }

    /**
     * Returns the longitude of a stop. Columns are counted from the end, because the stop's name may contain a comma.
     */
    static String lon(String[] stop) {
        return stop[stop.length - 1];
    }

    static String lat(String[] stop) {
        return stop[stop.length - 2];
    }

    static List<PhysicalEntity> districts(Path file) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            return JSON.readTree(in)
                    .path("features")
                    .valueStream()
                    .map(feature -> new PhysicalEntity(
                            EntityId.of("district/"
                                    + feature.at("/properties/council_district").asText()),
                            GeometryFixer.fix(GeometryCodec.readGeoJson(feature.path("geometry"))),
                            new TreeSet<>(Set.of(Category.of("district")))))
                    .toList();
        }
    }

    static List<String[]> rows(Path file) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .skip(1)
                    .map(line -> line.split(",", -1))
                    .toList();
        }
    }
}
