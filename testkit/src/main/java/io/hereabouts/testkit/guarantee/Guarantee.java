package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.List;

/**
 * A delivery guarantee: observes a run and reports its violations at the end. All methods may be called from any
 * thread; {@link #violations} is asked when nothing happens any more.
 *
 * <p>Order of calls: {@link #publishing} before the message is handed to the publisher's client, so that no delivery can
 * overtake it; then {@link #acknowledged} or {@link #refused} once the publisher knows. A publication that gets neither
 * is in doubt: it may be delivered and need not.
 */
public interface Guarantee {

    /** What is guaranteed, in a few words. */
    String description();

    /**
     * A publication is about to be sent.
     *
     * @param expected the copies it should become
     */
    default void publishing(Published publication, List<Expected> expected) {}

    /** The publisher has its PUBACK or PUBREC with success, or for QoS 0 the message left. */
    default void acknowledged(String publication) {}

    /** The publisher got a failure reason code: it must not be delivered. */
    default void refused(String publication) {}

    /** A message reached a client. */
    default void delivered(Delivered delivery) {}

    /** The system reported that it dropped a client's copy. */
    default void dropped(String publication, String client, String reason) {}

    /** One line for each violation; empty if the guarantee held. */
    List<String> violations();
}
