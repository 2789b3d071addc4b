package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.runtime.ops.ClientInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An edge's report on a client and, optionally, on whether the client would get a given publication.
 *
 * @param deviceRule the values that the devices file derives from the publication; null if no rule matches
 * @param checks the results for each subscription of the client
 */
public record Diagnosis(ClientInfo client, @Nullable RuleReport deviceRule, List<Explanation.Path> checks) {

    /** Replaces {@link Explanation#AT_EDGE} by the edge's checks. Returns empty if the edge lacks the subscription. */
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
