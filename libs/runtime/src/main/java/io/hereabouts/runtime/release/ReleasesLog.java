package io.hereabouts.runtime.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The content of the Kafka topic {@code releases}, built by applying its records in order. A key is
 * {@code schema/<id>}, {@code needs/<release>} or {@code process/<random id>}, and other keys are left to later
 * releases. Each stamp has a key of its own, so that no writer can lower the stamp. Performs no I/O. Not thread-safe.
 */
public final class ReleasesLog {

    static final String PROCESS = "process/";

    /** The interval between two heartbeats of a process. */
    static final Duration HEARTBEAT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(ReleasesLog.class);
    private static final String SCHEMA = "schema/";
    private static final String NEEDS = "needs/";

    /** The time without a heartbeat after which a process no longer counts as running. */
    private static final Duration SILENCE = HEARTBEAT.multipliedBy(3);

    /** The time for which the report of a process that has crashed is kept. */
    private static final Duration KEPT = Duration.ofDays(1);

    private record Heartbeat(ProcessReport report, Instant at) {}

    private final Map<Integer, String> schemas = new HashMap<>();
    private final NavigableSet<Release> stamps = new TreeSet<>();
    private final Map<String, Heartbeat> heartbeats = new LinkedHashMap<>();

    /** Applies the next record, whose value is null for a tombstone. */
    void apply(String key, byte @Nullable [] value, Instant appendedAt) {
        Release.after(NEEDS, key).ifPresent(value == null ? stamps::remove : stamps::add);
        try {
            if (key.startsWith(SCHEMA)) {
                schemas.compute(
                        Integer.valueOf(key.substring(SCHEMA.length())),
                        (_, _) -> value == null ? null : new String(value, UTF_8));
            } else if (key.startsWith(PROCESS) && value == null) {
                heartbeats.remove(key);
            } else if (key.startsWith(PROCESS)) {
                heartbeats.put(
                        key, new Heartbeat(JsonMappers.TOLERANT.readValue(value, ProcessReport.class), appendedAt));
            }
        } catch (IOException | NumberFormatException e) {
            LOG.warn("Skipping the record {} of the Kafka topic releases: {}", key, e.getMessage());
        }
    }

    /** Returns the oldest release that can use the data; empty if no release since 5.0.0 has used it. */
    public Optional<Release> stamp() {
        return stamps.isEmpty() ? Optional.empty() : Optional.of(stamps.last());
    }

    /** Returns the text of each stored schema by its id. */
    Map<Integer, String> schemas() {
        return Collections.unmodifiableMap(schemas);
    }

    /** Returns the last report of each process, including those that have crashed within the last day. */
    public List<ProcessReport> reports() {
        return heartbeats.values().stream().map(Heartbeat::report).toList();
    }

    /**
     * Returns the processes that have sent a heartbeat within the last 30 s.
     *
     * @param now the time of a clock that roughly agrees with Kafka's clock
     */
    public List<ProcessReport> running(Instant now) {
        return heartbeats.values().stream()
                .filter(last ->
                        !last.report().stopped() && last.at().plus(SILENCE).isAfter(now))
                .map(Heartbeat::report)
                .toList();
    }

    /**
     * Returns the values by key that a release must write before it stores anything else: its stamp, its schemas, and
     * a null, which is a tombstone, for each outdated report. What is stored already is left out.
     *
     * @param written the text of each schema that the release writes, by id
     * @throws IllegalStateException if a running process is older than the stamp, or an id has another schema
     */
    Map<String, @Nullable String> additions(Release stamp, Map<Integer, String> written, Instant now) {
        List<ProcessReport> tooOld = running(now).stream()
                .filter(process -> process.release().isOlderThan(stamp))
                .toList();
        if (!tooOld.isEmpty()) {
            throw new IllegalStateException("this release stores data that needs Hereabouts " + stamp
                    + " or newer, so first stop these processes: " + tooOld);
        }
        Map<String, @Nullable String> additions = new LinkedHashMap<>();
        if (stamp().filter(stored -> !stored.isOlderThan(stamp)).isEmpty()) {
            additions.put(NEEDS + stamp, stamp.toString());
        }
        written.forEach((id, text) -> {
            String stored = schemas.get(id);
            if (stored == null) {
                additions.put(SCHEMA + id, text);
            } else if (!stored.equals(text)) {
                throw new IllegalStateException(
                        "another build of Hereabouts has stored a different schema under the id " + id
                                + ", so each would misread the other's records; use the build that wrote the data");
            }
        });
        heartbeats.forEach((key, last) -> {
            if (last.at().plus(KEPT).isBefore(now)) {
                additions.put(key, null);
            }
        });
        return additions;
    }
}
