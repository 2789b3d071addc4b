package io.hereabouts.cli.doctor;

import io.hereabouts.runtime.mqtt.MqttFailures;
import java.util.Locale;

/**
 * The result of one check of {@code doctor}.
 *
 * @param name the checked component, such as {@code kafka}
 * @param detail the finding, or for a failure its cause and remedy
 * @param millis the duration of the check
 */
record Check(String name, State state, String detail, long millis) {

    enum State {
        OK,
        /** Nothing is wrong, but the user may want to act on the finding. */
        HINT,
        /** The system works, but the operator should look at the finding. */
        WARNING,
        FAILED,
        SKIPPED;

        @Override
        public String toString() {
            return this == FAILED || this == WARNING ? name() : name().toLowerCase(Locale.ROOT);
        }
    }

    /** The code of a check. The check fails if this code throws an exception. */
    interface Probe {
        /** Performs the check, and returns the text to show for a success. */
        String run() throws Exception;
    }

    /** Runs the probe, and returns a failed check with the exception's message if the probe throws. */
    static Check of(String name, Probe probe) throws InterruptedException {
        long begin = System.nanoTime();
        State state;
        String detail;
        try {
            detail = probe.run();
            state = State.OK;
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            detail = MqttFailures.of(e);
            state = State.FAILED;
        }
        return new Check(name, state, detail, (System.nanoTime() - begin) / 1_000_000);
    }

    /** Creates a check that did not run, because an earlier check failed or there is nothing to check. */
    static Check skipped(String name, String why) {
        return new Check(name, State.SKIPPED, why, 0);
    }

    /** Returns this check with the state {@code WARNING} if it failed, and otherwise unchanged. */
    Check atMostWarning() {
        return state == State.FAILED ? new Check(name, State.WARNING, detail, millis) : this;
    }

    boolean isOk() {
        return state == State.OK;
    }

    @Override
    public String toString() {
        return String.format("%-8s %-12s %s", state, name, detail);
    }
}
