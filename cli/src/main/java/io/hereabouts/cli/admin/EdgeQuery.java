package io.hereabouts.cli.admin;

import io.hereabouts.bridge.admin.Edges;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.runtime.ops.HttpStatusException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that asks edges over HTTP, and fails with what one of them refuses. */
abstract class EdgeQuery implements Callable<Integer> {

    @Mixin
    private EdgeOptions options;

    @Mixin
    private Findings findings;

    /** Asks the edges and reports; returns the exit code. */
    abstract int ask(Edges edges, Findings findings);

    @Override
    public final Integer call() throws Exception {
        try {
            return ask(options.find(), findings);
        } catch (HttpStatusException e) {
            throw new FailedException(EdgeOptions.advised(e));
        }
    }
}
