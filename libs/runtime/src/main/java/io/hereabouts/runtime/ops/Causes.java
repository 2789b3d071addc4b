package io.hereabouts.runtime.ops;

import java.util.Objects;
import java.util.stream.Stream;

/** Inspects the chain of causes of an exception, because client libraries wrap the exception that names the problem. */
public final class Causes {

    private Causes() {}

    /** Returns whether the failure or one of its causes has this type. */
    public static boolean isCausedBy(Throwable failure, Class<? extends Throwable> type) {
        return chain(failure).anyMatch(type::isInstance);
    }

    /** Returns whether the failure or one of its causes has this type, and a message that contains the text. */
    public static boolean isCausedBy(Throwable failure, Class<? extends Throwable> type, String messagePart) {
        return chain(failure)
                .filter(type::isInstance)
                .anyMatch(cause -> String.valueOf(cause.getMessage()).contains(messagePart));
    }

    /** Returns the innermost cause, or the failure itself if it has no cause. */
    public static Throwable rootOf(Throwable failure) {
        return chain(failure).reduce(failure, (outer, inner) -> inner);
    }

    private static Stream<Throwable> chain(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
    }
}
