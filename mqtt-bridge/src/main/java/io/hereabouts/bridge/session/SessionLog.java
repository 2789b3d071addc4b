package io.hereabouts.bridge.session;

import io.hereabouts.schemas.kafka.SessionKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes to a {@link SessionStore}. */
public interface SessionLog {

    /** @param value null deletes the key */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Entry(SessionKey key, byte @Nullable [] value) {}

    /** Appends the entries in order, without blocking and without a timeout. A crash may leave any prefix. */
    void append(List<Entry> entries);
}
