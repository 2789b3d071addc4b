package io.hereabouts.console.explain;

import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.bridge.diagnostics.Explanation.Path;
import io.hereabouts.runtime.ops.ClientInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether a client would get a publication, with all checks behind the verdict. Immutable.
 *
 * @param subscriptions the checks for each subscription; the subscription that the verdict is about comes first
 * @param client null if no edge has reported on the client
 * @param deviceRule the values that the devices file derives from the publication; null if no rule matches
 */
public record Answer(
        Verdict verdict, List<Path> subscriptions, @Nullable ClientInfo client, @Nullable RuleReport deviceRule) {}
