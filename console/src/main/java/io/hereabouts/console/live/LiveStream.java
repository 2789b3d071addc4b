package io.hereabouts.console.live;

import io.hereabouts.console.http.Logins;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Streams the messages of a subscription to a browser, with one JSON object on each line. It writes on the thread of
 * the HTTP request, so a slow browser blocks only that thread.
 */
final class LiveStream {

    private static final Duration TICK = Duration.ofMillis(250);

    /**
     * The number of ticks after which a batch is written even if it is empty. The server can detect that a browser has
     * disconnected only by writing to it.
     */
    private static final int TICKS_PER_HEARTBEAT = 3;

    /** The media type of a stream, and the texts before and after each JSON object. */
    enum Format {
        JSON_LINES("application/x-ndjson", "", "\n"),
        SERVER_SENT_EVENTS("text/event-stream", "data: ", "\n\n");

        private final String mediaType;
        private final String before;
        private final String after;

        Format(String mediaType, String before, String after) {
            this.mediaType = mediaType;
            this.before = before;
            this.after = after;
        }
    }

    private record Subscribed(
            String type, String client, @Nullable String reason) {}

    private record Notice(String type, @Nullable String reason) {}

    private final Request request;
    private final Format format;
    private final Logins logins;
    private final IndexedWorld world;

    /**
     * The world model for looking up the positions and names of entities. Empty if the caller lacks the permission
     * {@code read-world}, or if the world model is unavailable.
     */
    private Optional<WorldIndex> places = Optional.empty();

    LiveStream(Request request, Format format, Logins logins, IndexedWorld world) {
        this.request = request;
        this.format = format;
        this.logins = logins;
        this.world = world;
    }

    /**
     * Writes the stream until the MQTT connection or the caller's login ends.
     *
     * @param reason the reason string of the SUBACK, if any
     * @throws IOException if the browser has disconnected, or has not read anything within the server's idle timeout
     */
    void run(EdgeConnection connection, @Nullable String reason, LiveBuffer buffer, LiveStatus status)
            throws IOException, InterruptedException {
        request.http().status(200).contentType(format.mediaType).header(HttpServer.BUFFERING_HEADER, "no");
        if (request.http().method().equals(HandlerType.HEAD)) {
            // The answer has no body, so no write would ever notice that the client has left.
            return;
        }
        write(new Subscribed("subscribed", connection.id(), reason));
        String end = null;
        for (long tick = 0; end == null; tick++) {
            end = connection.awaitEnd(TICK);
            boolean isHeartbeat = tick % TICKS_PER_HEARTBEAT == 0;
            if (logins.hasEnded(request) || (isHeartbeat && !reauthorize())) {
                end = "the login has ended";
                break;
            }
            Optional<String> problems = status.takeChange();
            if (problems.isPresent()) {
                write(new Notice("status", problems.get()));
            }
            LiveBuffer.Batch batch = buffer.drain(this::place);
            if (isHeartbeat || !batch.messages().isEmpty()) {
                write(batch);
            }
        }
        write(new Notice("closed", end));
    }

    /**
     * Authenticates the caller again and refreshes {@link #places}. Returns false if the credentials are no longer
     * valid. The stream continues without access to the world model, because the edge authorizes the messages.
     */
    private boolean reauthorize() {
        places = Optional.empty();
        try {
            if (logins.authenticate(request.http()).caller().may(Permission.READ_WORLD)) {
                places = Optional.of(world.recent());
            }
            return true;
        } catch (WorldUnavailableException e) {
            return true;
        } catch (HttpStatusException e) {
            return e.status() != 401 && e.status() != 403;
        }
    }

    private Optional<PhysicalEntity> place(String id) {
        return places.flatMap(index -> index.entity(EntityId.of(id)));
    }

    private void write(Object line) throws IOException {
        OutputStream out = request.http().res().getOutputStream();
        // Payloads are embedded verbatim. A line break between their tokens must not end the line.
        String json = Request.JSON.writeValueAsString(line).replace('\n', ' ').replace('\r', ' ');
        out.write((format.before + json + format.after).getBytes(StandardCharsets.UTF_8));
        out.flush();
    }
}
