package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.FeedListing.UnusableException;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.guess.ListRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;

/** Chooses a mapping for a feed from the ready rules. Stateless. */
final class ReadyMappings {

    private static final int SAMPLES = 3;
    private static final int MAX_SAMPLE_LENGTH = 200;

    private ReadyMappings() {}

    /**
     * Returns the first ready rule that makes a usable {@link FeedListing} of an answer.
     *
     * @param out receives the rule and a sample of its output
     * @throws ConnectorException if no rule fits
     */
    static RowMapping fitting(byte[] answer, long now, Consumer<String> out) throws ConnectorException {
        StringBuilder hints = new StringBuilder();
        for (ListRule rule : ListRule.all()) {
            try {
                RowMapping mapping = parse(rule);
                Collection<FeedItem> items =
                        FeedListing.of(mapping, answer, now).items().values();
                out.accept(
                        "The ready rule '" + rule.format() + "' fits. To change it, save these lines for --mapping:");
                rule.mapping().lines().forEach(line -> out.accept("  " + line));
                out.accept(items.isEmpty() ? "The feed lists no items at present." : "Its first publications are:");
                items.stream().limit(SAMPLES).forEach(item -> out.accept("  " + describe(item)));
                advice(answer).ifPresent(advice -> advice.lines().forEach(out));
                return mapping;
            } catch (UnusableException e) {
                hints.append(e.hasList() ? "\n  " + rule.format() + ": " + e.getMessage() : "");
            }
        }
        throw new ConnectorException("no ready rule fits the answer, so nothing was published. The ready rules read the"
                + " station_status, free_bike_status and vehicle_status of GBFS,"
                + " the vehicle positions of GTFS Realtime, and GeoJSON features with an id. For"
                + " another feed, such as CSV, give --mapping; see docs/guides/feeds.md. To load places, such as GBFS's"
                + " station_information, use 'hereabouts world import'" + hints
                + advice(answer).map(advice -> "\n" + advice).orElse(""));
    }

    private static Optional<String> advice(byte[] answer) {
        return FeedAdvice.aboutFeatureIds(answer).or(() -> FeedAdvice.aboutGtfsRealtime(answer));
    }

    /** Returns one of the ready rules. All of them retain their items. */
    static RowMapping any() {
        return parse(ListRule.all().get(0));
    }

    private static RowMapping parse(ListRule rule) {
        try {
            return RowMapping.parseForFeed(rule.mapping());
        } catch (InvalidDocumentException e) {
            throw new IllegalStateException("The ready rule '" + rule.format() + "' is no valid mapping", e);
        }
    }

    private static String describe(FeedItem item) {
        Metadata read = item.metadata();
        ReportedLocation at = read.location();
        return item.key().topic() + " entity=" + item.key().entity()
                + (at == null
                        ? ""
                        : " location=" + Decimals.rounded(at.location().lon()) + ","
                                + Decimals.rounded(at.location().lat()))
                + (read.time().isEmpty()
                        ? ""
                        : " time=" + Timestamps.format(read.time().getAsLong()))
                + " " + Excerpt.of(item.payload(), MAX_SAMPLE_LENGTH);
    }
}
