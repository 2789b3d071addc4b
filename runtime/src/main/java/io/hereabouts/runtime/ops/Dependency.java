package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.function.Supplier;

/**
 * A service that a process needs.
 *
 * @param name with its address, such as {@code Kafka at localhost:9092}
 * @param problems asks the service, which may take a few seconds; empty if it answers
 */
public record Dependency(String name, Supplier<List<String>> problems) {}
