package io.hereabouts.bridge.event;

import io.hereabouts.model.event.LastFix;
import io.hereabouts.schemas.mqtt.FixSources;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds all that an edge knows about a moving thing, without visiting the sessions and topic filters that have never
 * seen the thing. Confined to the edge loop.
 */
final class ThingIndex {

    /**
     * A {@link Track} or an entry of {@link SharedFixes}. The states of one thing form a doubly linked list, which
     * needs a fraction of the memory of a set.
     */
    abstract static class State {
        final String thing;
        LastFix last;

        /** Who has given the fixes, as {@link FixSources} encodes it. */
        long sources = FixSources.NONE;

        private @Nullable State previous;
        private @Nullable State next;

        State(String thing, LastFix last) {
            this.thing = thing;
            this.last = last;
        }

        void addSource(long source) {
            sources = FixSources.with(sources, source);
        }
    }

    private final Map<String, State> first = new HashMap<>();

    void add(State state) {
        state.next = first.put(state.thing, state);
        if (state.next != null) {
            state.next.previous = state;
        }
    }

    void remove(State state) {
        if (state.next != null) {
            state.next.previous = state.previous;
        }
        if (state.previous != null) {
            state.previous.next = state.next;
        } else if (state.next != null) {
            first.put(state.thing, state.next);
        } else {
            first.remove(state.thing);
        }
        state.previous = null;
        state.next = null;
    }

    /** Returns a view of the things that have a state. */
    Set<String> things() {
        return first.keySet();
    }

    /** Returns the states of a thing, as a copy. */
    List<State> statesOf(String thing) {
        List<State> states = new ArrayList<>();
        for (State state = first.get(thing); state != null; state = state.next) {
            states.add(state);
        }
        return states;
    }
}
