package io.hereabouts.schemas.ops;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Answers questions about single things of a process, such as its clients. Thread-safe; may take a few seconds. */
@FunctionalInterface
public interface Lookup {

    /**
     * What there is to say about the thing with this id now; empty if there is no such thing.
     *
     * @param more the other parameters of the question, by name
     * @throws IllegalArgumentException saying what is wrong with them
     * @throws TimeoutException if the answer cannot be had now
     */
    Optional<JsonNode> of(String id, Map<String, String> more) throws TimeoutException;
}
