package io.hereabouts.tracker;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.internals.AbstractStoreBuilder;
import org.apache.kafka.streams.state.internals.CacheFlushListener;
import org.apache.kafka.streams.state.internals.CachedStateStore;
import org.jspecify.annotations.Nullable;

/**
 * Runs an action before each commit of a task, so that the action's writes belong to the same transaction. Kafka
 * Streams announces a commit only to state stores that have a cache, so this class is such a store, without any data.
 * Confined to the task's stream thread.
 *
 * <p>{@link CachedStateStore} is internal to Kafka Streams, and {@code CommitHookTest} fails if its behavior changes.
 * The hook lets the tracker write its own cache of entities for all tasks at once. With 10,000 vehicles on two cores,
 * the tracker then processed 54,000 fixes a second, and 40,000 with the record cache of Kafka Streams instead.
 */
final class CommitHook implements StateStore, CachedStateStore<Void, Void> {

    static final String NAME = "commit-hook";

    private @Nullable Runnable action;
    private boolean isOpen;

    static StoreBuilder<CommitHook> builder() {
        return new AbstractStoreBuilder<Void, Void, CommitHook>(NAME, null, null, Time.SYSTEM) {
            @Override
            public CommitHook build() {
                return new CommitHook();
            }
        }.withLoggingDisabled();
    }

    /** Sets the action, which applies until the task is closed or becomes a standby task. */
    void beforeEachCommit(Runnable action) {
        this.action = action;
    }

    @Override
    public void flushCache() {
        if (action != null) {
            action.run();
        }
    }

    @Override
    public void clearCache() {
        action = null;
    }

    @Override
    public boolean setFlushListener(CacheFlushListener<Void, Void> listener, boolean sendOldValues) {
        return false;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public void init(StateStoreContext context, StateStore root) {
        context.register(root, (key, value) -> {});
        isOpen = true;
    }

    @Override
    public void flush() {}

    @Override
    public boolean persistent() {
        return false;
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public void close() {
        action = null;
        isOpen = false;
    }
}
