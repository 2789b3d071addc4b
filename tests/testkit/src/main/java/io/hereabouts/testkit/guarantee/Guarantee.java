package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.List;

/**
 * A delivery guarantee that observes a test run, and reports its violations at the end. All methods may be called from
 * any thread. Call {@link #violations} only after all traffic has stopped.
 *
 * <p>For each publication, call {@link #publishing} before passing the message to the MQTT client, so that no delivery
 * is recorded earlier. Then call {@link #acknowledged} or {@link #refused} when the publisher gets the result. A
 * publication without either call is "in doubt": it may be delivered, but does not have to be.
 */
public interface Guarantee {

    /** Returns a short description of the guarantee, used as the heading of its violations. */
    String description();

    /**
     * Records that a publication is about to be sent.
     *
     * @param expected the copies that subscribers should receive
     */
    default void publishing(Published publication, List<Expected> expected) {}

    /** Records that the publisher has received a successful PUBACK or PUBREC, or for QoS 0 has sent the message. */
    default void acknowledged(String publication) {}

    /** Records that the publisher has received a failure reason code, so the publication must not be delivered. */
    default void refused(String publication) {}

    default void delivered(Delivered delivery) {}

    /** Records that the system has reported dropping a client's copy of a publication. */
    default void dropped(String publication, String client, String reason) {}

    /** Returns one line for each violation, or an empty list if the guarantee held. */
    List<String> violations();
}
