package io.hereabouts.cli.edges;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.runtime.http.HttpStatusException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/**
 * The base of commands that send HTTP requests to edges. An HTTP error of an edge becomes the command's error message.
 */
abstract class EdgeQuery implements Callable<Integer> {

    @Mixin
    private EdgeOptions options;

    @Mixin
    private Findings findings;

    /** Sends the command's requests, prints the result through {@code findings}, and returns the exit code. */
    abstract int ask(Edges edges, Findings findings);

    @Override
    public final Integer call() throws Exception {
        try {
            return ask(options.find(), findings);
        } catch (HttpStatusException e) {
            if (e.status() == 400) {
                throw new InputException(String.valueOf(e.getMessage()));
            }
            throw new FailedException(EdgeOptions.advised(e));
        }
    }
}
