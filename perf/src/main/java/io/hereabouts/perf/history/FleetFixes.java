package io.hereabouts.perf.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The seeded fixes of vans that drive around Berlin, each of which reports every 10 s. Immutable.
 *
 * @param end the time before which the last fix lies, in milliseconds since 1970
 */
record FleetFixes(int rows, int vans, long seed, long end) {

    /** The mapping with which {@code replay} reads the file of {@link #writeLog}. */
    static final String MAPPING = """
            entity: van/{/van}
            to: fleet/{/van}/position
            time: /time
            location: {lon: /lon, lat: /lat}
            fields: {speed: /speed, fuel: /fuel}
            """;

    private static final long INTERVAL_MILLIS = 10_000;

    private record VanFix(int van, long time, double lon, double lat, int speed, double fuel) {
        String entity() {
            return "van/" + van;
        }

        String topic() {
            return "fleet/" + van + "/position";
        }

        String payload() {
            return "{\"speed\":" + speed + ",\"fuel\":" + fuel + "}";
        }
    }

    /** Returns the time of the first fix, in milliseconds since 1970. */
    long start() {
        return end - Math.ceilDiv(rows, vans) * INTERVAL_MILLIS;
    }

    /** Returns the fixes in the order of their times. */
    private Stream<VanFix> fixes() {
        Random random = new Random(seed);
        double[] lons = random.doubles(vans, 13.2, 13.6).toArray();
        double[] lats = random.doubles(vans, 52.4, 52.6).toArray();
        return IntStream.range(0, rows).mapToObj(row -> {
            int van = row % vans;
            lons[van] += random.nextDouble(-0.001, 0.001);
            lats[van] += random.nextDouble(-0.001, 0.001);
            return new VanFix(
                    van,
                    start() + row * INTERVAL_MILLIS / vans,
                    Math.round(lons[van] * 1e6) / 1e6,
                    Math.round(lats[van] * 1e6) / 1e6,
                    random.nextInt(90),
                    random.nextInt(1_000) / 10.0);
        });
    }

    /** Counts the fixes in a circle by their exact geodesics. */
    long countIn(Circle circle) {
        return fixes().filter(fix -> circle.center().distance(new Location(fix.lon, fix.lat)) <= circle.metres())
                .count();
    }

    /** Writes the CSV file that {@link #MAPPING} reads. */
    Path writeLog(Path file) throws IOException {
        return write(
                file,
                "van,time,lon,lat,speed,fuel\n",
                fix -> fix.van + "," + Timestamps.format(fix.time) + "," + fix.lon + "," + fix.lat + "," + fix.speed
                        + "," + fix.fuel);
    }

    /** Writes the entity, time, longitude, latitude, topic name and payload of each fix as CSV without a header. */
    Path writeMessages(Path file) throws IOException {
        return write(
                file,
                "",
                fix -> fix.entity() + "," + fix.time + "," + fix.lon + "," + fix.lat + "," + fix.topic() + ",\""
                        + fix.payload().replace("\"", "\"\"") + "\"");
    }

    private Path write(Path file, String header, Function<VanFix, String> line) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(file)) {
            out.write(header);
            for (var lines = fixes().map(line).iterator(); lines.hasNext(); ) {
                out.append(lines.next()).append('\n');
            }
        }
        return file;
    }

    /**
     * Writes the records that an edge writes for a publish rule with a location and a time.
     *
     * @param isParked whether each message repeats its van's one fix, which is older than the message
     */
    void publish(KafkaConnection kafka, TopicCatalogue topics, boolean isParked) {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("perf-history"))) {
            int partitions = producer.partitionsFor(topics.publications()).size();
            fixes().forEach(fix -> {
                EntityId entity = EntityId.of(fix.entity());
                var _ = producer.send(new ProducerRecord<>(
                        topics.publications(),
                        Partitions.partitionOf(entity, partitions),
                        entity.bytes(),
                        Framing.encode(publication(fix, isParked))));
            });
        }
    }

    private Publication publication(VanFix fix, boolean isParked) {
        List<UserProperty> properties = new ArrayList<>();
        LonLat at = new LonLat(fix.lon, fix.lat, 0f, /* shown= */ true, fix.time);
        if (isParked) {
            at = new LonLat(13 + fix.van / 1e6, 52.5, 0f, /* shown= */ true, start() - 1);
            properties.add(new UserProperty(UserPropertyNames.DEFAULT.eventTime(), Timestamps.format(fix.time)));
        }
        return Publication.newBuilder()
                .setTopic(fix.topic())
                .setLocation(at)
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""))
                .setPublisher("van-" + fix.van)
                .setEdge("edge")
                .setQos(1)
                .setRetain(false)
                .setEventTime(end)
                .setUserProperties(properties)
                .setPayload(UTF_8.encode(fix.payload()))
                .build();
    }
}
