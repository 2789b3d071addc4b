package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.runtime.ops.ClientInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an edge says of a client, and of a publication if it was asked about one.
 *
 * @param deviceRule what the devices file makes of the publication; null if no rule matches
 * @param checks for each subscription
 */
public record Diagnosis(ClientInfo client, @Nullable RuleReport deviceRule, List<Explanation.Path> checks) {

    /** Replaces {@link Explanation#AT_EDGE} by what the edge has checked; empty if it lacks the subscription. */
    public Optional<Explanation.Path> complete(Explanation.Path path) {
        return checks.stream()
                .filter(checked -> checked.subscription().equals(path.subscription()))
                .findFirst()
                .map(checked -> new Explanation.Path(
                        path.subscription(),
                        Stream.concat(path.steps().stream(), checked.steps().stream())
                                .filter(step -> !step.equals(Explanation.AT_EDGE))
                                .toList()));
    }
}
