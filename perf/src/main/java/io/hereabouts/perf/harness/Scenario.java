package io.hereabouts.perf.harness;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The name and options of a benchmark run: enough to repeat it.
 *
 * @param name of the subcommand
 * @param seed of everything that is chosen at random
 * @param parameters as given on the command line, in order
 */
public record Scenario(String name, long seed, Map<String, String> parameters) {

    public Scenario {
        parameters = Collections.unmodifiableMap(new LinkedHashMap<>(parameters));
    }
}
