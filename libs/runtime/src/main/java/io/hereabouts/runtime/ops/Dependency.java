package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.function.Supplier;

/**
 * An external service that a process needs, such as Kafka, together with a check of whether it is reachable.
 *
 * @param name the name and the address of the service, such as {@code Kafka at localhost:9092}
 * @param problems probes the service, which may block for a few seconds. It returns the causes of the failure, or an
 *     empty list if the service answers.
 */
public record Dependency(String name, Supplier<List<String>> problems) {}
