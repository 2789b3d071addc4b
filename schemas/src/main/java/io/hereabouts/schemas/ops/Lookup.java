package io.hereabouts.schemas.ops;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Looks up an object of a process by id, such as a client. Thread-safe; may take a few seconds. */
@FunctionalInterface
public interface Lookup {

    /**
     * The current state of the object with this id; empty if there is none.
     *
     * @param more the other query parameters, by name
     * @throws IllegalArgumentException saying what is wrong with them
     * @throws TimeoutException if the answer cannot be had now
     */
    Optional<JsonNode> of(String id, Map<String, String> more) throws TimeoutException;
}
