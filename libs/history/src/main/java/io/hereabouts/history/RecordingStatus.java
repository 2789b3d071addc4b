package io.hereabouts.history;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The member {@code recording} of an answer, which says how complete the answer is; see {@link Coverage}. */
public record RecordingStatus(
        @Nullable Instant until,
        @Nullable Double lagSeconds,
        List<String> rules,
        boolean positions,
        List<TimeRange> notRecorded) {

    /** A recorder that keeps up is a few seconds behind. */
    private static final int NORMAL_LAG_SECONDS = 10;

    public static RecordingStatus of(Coverage coverage, Instant now) {
        Instant until = coverage.until();
        Double lag =
                until == null ? null : Math.max(0, Duration.between(until, now).toMillis()) / 1_000.0;
        return new RecordingStatus(until, lag, coverage.rules(), coverage.positions(), coverage.notRecorded());
    }

    /**
     * Says in words why an answer may be incomplete.
     *
     * @param needsRule false for events and visits, and for positions while these are recorded without a rule
     */
    public List<String> warnings(boolean needsRule) {
        List<String> warnings = new ArrayList<>();
        boolean lacksRule = rules.isEmpty() && needsRule;
        if (lacksRule) {
            warnings.add("no rule records these messages" + (positions ? ", so only those with a position count" : "")
                    + "; add their topic filter to the rules under 'history'");
        }
        boolean isRecording = positions || !lacksRule;
        if (isRecording && lagSeconds == null) {
            warnings.add("the recorder has not begun yet; if this lasts, run 'hereabouts doctor'");
        } else if (isRecording && lagSeconds != null && lagSeconds > NORMAL_LAG_SECONDS) {
            warnings.add("the recorder is " + Math.round(lagSeconds) + " s behind, so what has arrived since " + until
                    + " may be missing");
        }
        if (!notRecorded.isEmpty()) {
            TimeRange first = notRecorded.get(0);
            warnings.add("the history from " + first.from() + " to " + first.to()
                    + " was not recorded, has expired or was erased"
                    + (notRecorded.size() == 1 ? "" : "; the range has " + notRecorded.size() + " such gaps"));
        }
        return warnings;
    }
}
