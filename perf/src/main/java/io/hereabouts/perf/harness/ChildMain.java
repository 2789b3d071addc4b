package io.hereabouts.perf.harness;

import io.hereabouts.testkit.process.ParentProcess;
import java.util.List;

/** Runs one {@link Component} until the parent process stops it or dies. */
public final class ChildMain {

    private ChildMain() {}

    public static void main(String[] args) throws Exception {
        Component.Running running;
        try {
            running = Component.valueOf(args[0]).start(List.of(args).subList(1, args.length));
        } catch (Exception e) {
            ParentProcess.reportFailure(e.getMessage() == null ? e.toString() : e.getMessage());
            System.exit(1);
            return;
        }
        ParentProcess.reportReady(running.endpoints());
        ParentProcess.awaitStop();
        running.part().close();
        System.exit(0);
    }
}
