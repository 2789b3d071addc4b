package io.hereabouts.perf.history;

import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.Series;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The queries that {@code perf history} measures on the recorded fixes of a fleet. Immutable. */
record FleetQueries(HistoryQueries history, FleetFixes fleet) {

    /** The area of the series, which contains most of the fixes. */
    static final Circle CITY = new Circle(new Location(13.4, 52.5), 15_000);

    /** The query of {@link #hourlySpeeds} for the table of the baseline. It measures the distance in a plane, and its OFFSET makes SQLite read each speed only once. */
    static final String HOURLY_SPEEDS_IN_SQL = """
            SELECT time / 3600000, count(speed), avg(speed), min(speed), max(speed), sum(speed)
            FROM (SELECT time, payload ->> 'speed' AS speed FROM messages
                WHERE (lon - 13.4) * (lon - 13.4) * 67910 * 67910 + (lat - 52.5) * (lat - 52.5) * 111277 * 111277
                    <= 15000 * 15000 LIMIT -1 OFFSET 0)
            GROUP BY 1""";

    /** Summarizes the speeds in a neighborhood with a moving stage by hour, and returns the number of samples. */
    long hourlySpeeds() throws HistoryException {
        Condition near = new Condition.Related(Relation.DWITHIN, CITY.metres(), null);
        Area area = new StageArea(near, Quantifier.ANY, List.of(CITY.center().point()));
        return series(area, Measure.of("speed")).steps().stream()
                .mapToLong(step -> ((Series.SampleStep) step).count())
                .sum();
    }

    /** Returns the distance of the whole fleet by hour. */
    Series hourlyDistances() throws HistoryException {
        return series(null, new Measure("", SeriesKind.DISTANCE, null, null, null));
    }

    private Series series(@Nullable Area area, Measure measure) throws HistoryException {
        TimeRange range = new TimeRange(Instant.ofEpochMilli(fleet.start()), Instant.ofEpochMilli(fleet.end()));
        Steps hours = new Steps(Duration.ofHours(1), ZoneOffset.UTC);
        return history.series(new MessageSelection(range, null, area, null), measure, hours, range.to());
    }
}
