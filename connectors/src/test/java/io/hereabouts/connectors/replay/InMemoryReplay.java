package io.hereabouts.connectors.replay;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.avro.Publication;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base class for tests that replay files into an in-memory sink. The simulated clock advances only when the replay
 * sleeps or the sink is slow.
 */
abstract class InMemoryReplay {

    static final String MAPPING = """
            {"entity": "mq/{/mq}", "to": "sensors/{/mq}/traffic", "time": "{/tag} {/stunde}",
             "time-format": "dd.MM.yyyy H", "time-zone": "Europe/Berlin",
             "fields": {"time": "event_time", "q": "/q", "v": "/v", "ort": "/ort"},
             "file": {"separator": ";", "decimal": ","}}""";

    @TempDir
    Path directory;

    final RecordingSink sink = new RecordingSink();
    final SteppedClock clock = new SteppedClock();
    final List<String> bad = new ArrayList<>();
    final List<String> warnings = new ArrayList<>();

    ReplayReport run(ReplayConfig config) throws ReplayFailedException, IOException {
        ReplayProgress progress = new ReplayProgress() {
            @Override
            public void badLine(Path file, long line, String reason) {
                bad.add(file.getFileName() + ":" + line + " " + reason);
            }

            @Override
            public void damagedFile(Path file, String problem) {
                bad.add(file.getFileName() + " " + problem);
            }

            @Override
            public void warning(Path file, long line, RowWarning warning) {
                warnings.add(file.getFileName() + ":" + line + " " + warning);
            }
        };
        return Replay.run(config, sink, clock, progress);
    }

    ReplayConfig config(Path file, String mapping) throws InvalidDocumentException {
        return ReplayConfig.of(List.of(file), RowMapping.parse(mapping)).withTemporary(directory);
    }

    /**
     * Writes the lines to a file and returns its path. If {@code first} contains no semicolon, it is the file name
     * instead of the first line.
     */
    Path file(String first, String... more) throws IOException {
        boolean named = first.indexOf(';') < 0;
        String lines = String.join("\n", more);
        return Files.writeString(directory.resolve(named ? first : "made.csv"), named ? lines : first + "\n" + lines);
    }

    static String text(Publication publication) {
        return StandardCharsets.UTF_8
                .decode(publication.getPayload().duplicate())
                .toString();
    }

    /** A simulated clock that advances only when the replay sleeps or the sink is slow. */
    static final class SteppedClock implements PaceClock {
        long now;

        @Override
        public long nanoTime() {
            return now;
        }

        @Override
        public void sleep(long nanos) {
            now += nanos;
        }
    }

    record Sent(EntityId entity, Publication publication) {}

    final class RecordingSink implements PublicationSink {
        final List<Sent> sent = new ArrayList<>();
        final List<Long> nanos = new ArrayList<>();
        int failAt = -1;
        int slowAt = -1;
        int interruptAt = -1;
        boolean flushed;

        @Override
        public void send(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException {
            if (sent.size() == interruptAt) {
                throw new InterruptedException();
            }
            if (sent.size() == failAt) {
                throw new SinkFailedException("broken pipe", new IOException());
            }
            if (sent.size() == slowAt) {
                clock.now += 1_500_000_000L;
            }
            sent.add(new Sent(entity, publication));
            nanos.add(clock.now);
        }

        @Override
        public void flush() {
            flushed = true;
        }

        @Override
        public long acknowledged() {
            return sent.size();
        }

        @Override
        public void close() {}

        List<String> ids() {
            return sent.stream().map(s -> s.publication().getPublicationId()).toList();
        }
    }
}
