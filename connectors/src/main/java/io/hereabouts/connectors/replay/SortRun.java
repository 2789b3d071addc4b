package io.hereabouts.connectors.replay;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicName;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Writes sorted readings to a temporary file of a {@link ReadingSort}, and reads them back. Not thread-safe. */
final class SortRun implements Readings {

    private static final int BUFFER_BYTES = 32_768;

    private final DataInputStream in;

    private SortRun(DataInputStream in) {
        this.in = in;
    }

    static void write(Path file, List<ReplayedReading> readings) throws IOException {
        try (DataOutputStream out =
                new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES))) {
            for (ReplayedReading reading : readings) {
                write(out, reading);
            }
        }
    }

    static SortRun open(Path file) throws IOException {
        return new SortRun(new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)));
    }

    private static void write(DataOutputStream out, ReplayedReading r) throws IOException {
        out.writeLong(r.eventTime());
        out.writeInt(r.file());
        out.writeLong(r.line());
        for (String text : List.of(r.entity().value(), r.topic().value(), r.publicationId(), r.payload())) {
            write(out, text);
        }
        Location location = r.location();
        out.writeBoolean(location != null);
        if (location != null) {
            out.writeDouble(location.lon());
            out.writeDouble(location.lat());
        }
        out.writeFloat(r.accuracy());
        write(out, r.fixTime());
        String geofence = r.geofence();
        out.writeBoolean(geofence != null);
        if (geofence != null) {
            write(out, geofence);
        }
        write(out, r.expires());
    }

    private static void write(DataOutputStream out, OptionalLong time) throws IOException {
        out.writeBoolean(time.isPresent());
        if (time.isPresent()) {
            out.writeLong(time.getAsLong());
        }
    }

    private static void write(DataOutputStream out, String text) throws IOException {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        out.writeInt(utf8.length);
        out.write(utf8);
    }

    @Override
    public @Nullable ReplayedReading next() throws IOException {
        long eventTime;
        try {
            eventTime = in.readLong();
        } catch (EOFException e) {
            return null;
        }
        int file = in.readInt();
        long line = in.readLong();
        return new ReplayedReading(
                eventTime,
                file,
                line,
                EntityId.of(text()),
                TopicName.parse(text()),
                text(),
                text(),
                in.readBoolean() ? new Location(in.readDouble(), in.readDouble()) : null,
                in.readFloat(),
                optionalTime(),
                in.readBoolean() ? text() : null,
                optionalTime());
    }

    private OptionalLong optionalTime() throws IOException {
        return in.readBoolean() ? OptionalLong.of(in.readLong()) : OptionalLong.empty();
    }

    private String text() throws IOException {
        return new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
