package io.hereabouts.runtime.ops;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stack of started components, which closes them in the reverse order of their start. If a component fails to close,
 * the failure is logged and the remaining components are still closed. Thread-safe.
 */
public final class Started implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Started.class);

    private final Deque<AutoCloseable> parts = new ArrayDeque<>();

    /**
     * Adds a component, which will be closed before all components that were added earlier, and returns it. A component
     * may be added again to have it closed earlier; it is then closed twice.
     */
    public synchronized <T extends AutoCloseable> T add(T part) {
        parts.push(part);
        return part;
    }

    /** Closes all components. If another thread is already closing them, waits until that thread has finished. */
    @Override
    public synchronized void close() {
        while (!parts.isEmpty()) {
            AutoCloseable part = parts.pop();
            try {
                part.close();
            } catch (Exception e) {
                LOG.warn("{} did not close", part.getClass().getSimpleName(), e);
            }
        }
    }
}
