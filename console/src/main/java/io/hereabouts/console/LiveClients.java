package io.hereabouts.console;

import io.hereabouts.schemas.ops.HttpStatusException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The MQTT clients that the console has open for its callers, and the limits on them. Thread-safe. */
final class LiveClients {

    private static final int MAX = 32;
    private static final int MAX_PER_USER = 16;

    private final Map<String, Optional<String>> users = new HashMap<>();

    /**
     * A new client id, which cannot be guessed.
     *
     * @throws HttpStatusException 429 at a limit
     */
    synchronized String acquire(Request request) {
        Optional<String> user = request.caller().user();
        if (users.size() >= MAX || Collections.frequency(users.values(), user) >= MAX_PER_USER) {
            throw new HttpStatusException(
                    429,
                    "too many live streams: at most " + MAX_PER_USER + " a user and " + MAX + " in all; close one");
        }
        String id = "console-" + UUID.randomUUID();
        users.put(id, user);
        return id;
    }

    synchronized void release(String client) {
        users.remove(client);
    }

    synchronized int size() {
        return users.size();
    }
}
