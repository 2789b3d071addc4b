package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.runtime.http.HttpStatusException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Divides the range of a series into windows of whole steps, each of which is one query. If a query is too slow or too
 * large, the windows are halved, so only a single step has to fit into a query. Immutable.
 *
 * @param maxSteps the number of steps in a window that has not been halved
 */
record StepWindows(TimeRange range, Steps steps, int maxSteps) {

    private static final Pattern POSITION = Pattern.compile("(-?\\d{1,15})_([1-9]\\d{0,8})");

    interface Query {
        List<ObjectNode> rowsIn(TimeRange window) throws HistoryException;
    }

    /** Returns the most steps that a window has. */
    int size() {
        return (int) Math.min(maxSteps, stepsIn(range));
    }

    /** Counts a step too many rather than too few, because a change of the clock can shorten a step. */
    private long stepsIn(TimeRange window) {
        return Duration.between(steps.startOf(window.from()), window.to()).dividedBy(steps.length()) + 2;
    }

    /**
     * Reads one window. If it had to be halved, there are no rows yet.
     *
     * @param position {@link Pages.Items#next} of the previous window, or null for the first window
     */
    Pages.Items read(@Nullable String position, Query query) throws HistoryException {
        Instant from = range.from();
        int size = size();
        if (position != null) {
            Matcher parts = POSITION.matcher(position);
            if (!parts.matches()) {
                throw new HttpStatusException(400, "after: expected the value of 'next' from the previous page");
            }
            long millis = Math.clamp(
                    Long.parseLong(parts.group(1)),
                    from.toEpochMilli(),
                    range.to().toEpochMilli());
            from = Instant.ofEpochMilli(millis);
            size = Math.min(size, Integer.parseInt(parts.group(2)));
        }
        Instant start = steps.startOf(from);
        Instant endOfStep = steps.endOf(start);
        Instant end = Collections.max(
                List.of(endOfStep, steps.startOf(start.plus(steps.length().multipliedBy(size)))));
        TimeRange window = new TimeRange(from, Collections.min(List.of(end, range.to())));
        try {
            return new Pages.Items(
                    query.rowsIn(window), end.isBefore(range.to()) ? end.toEpochMilli() + "_" + size : null);
        } catch (HistoryException | TooComplexException e) {
            if (e instanceof HistoryException failure && failure.reason() != HistoryException.Reason.TIMED_OUT) {
                throw e;
            }
            if (!window.to().isAfter(endOfStep)) {
                throw new HttpStatusException(
                        422,
                        "the step at " + start + " alone is too large; choose shorter steps, or fewer entities: "
                                + e.getMessage());
            }
            return new Pages.Items(
                    List.of(), from.toEpochMilli() + "_" + Math.max(1, Math.min(size, stepsIn(window)) / 2));
        }
    }
}
