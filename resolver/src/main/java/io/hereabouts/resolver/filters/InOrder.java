package io.hereabouts.resolver.filters;

import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Runs short tasks in the order in which their turns were taken, whenever the tasks become ready. Thread-safe. */
final class InOrder {

    /** A place in the order. All later turns wait until {@link #run} has been called. */
    final class Turn {
        private @Nullable Runnable task;

        /** Runs the task now, or else on the thread that ends the last earlier turn. */
        void run(Runnable ready) {
            synchronized (InOrder.this) {
                task = ready;
                for (Turn first = turns.peek(); first != null && first.task != null; first = turns.peek()) {
                    turns.remove();
                    first.task.run();
                }
            }
        }
    }

    private final Queue<Turn> turns = new ArrayDeque<>();

    synchronized Turn next() {
        Turn turn = new Turn();
        turns.add(turn);
        return turn;
    }
}
