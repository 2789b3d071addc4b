package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.export.FileAnswers;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.Coverage;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.RecordingStatus;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The answer to one request for history: a page as JSON, or a file. Not thread-safe.
 */
final class HistoryAnswer {

    private static final int DEFAULT_LIMIT = 1_000;
    private static final int DEFAULT_EVENTS = 100;

    /** A search for the reason why a result is empty. */
    interface Hint {
        Optional<String> find() throws HistoryException, WorldUnavailableException;
    }

    private final Request request;
    private final Listing listing;
    private final HistoryParameters parameters;
    private final String format;
    private final int limit;
    private final ObjectNode json = Request.JSON.createObjectNode();
    private final Set<String> warnings = new LinkedHashSet<>();
    private final List<Hint> hints = new ArrayList<>();
    private boolean needsReadings;
    private @Nullable Begun file;

    /** A file of which the first page has been read. */
    private record Begun(RecordingStatus recording, Pages.Items first, Pages pages) {}

    HistoryAnswer(Request request, Listing listing, HistoryParameters parameters) {
        this.request = request;
        this.listing = listing;
        this.parameters = parameters;
        this.format = parameters.format(listing);
        int usual = switch (listing) {
            case EVENTS -> DEFAULT_EVENTS;
            case SERIES -> HistoryParameters.MAX_STEPS;
            default -> DEFAULT_LIMIT;
        };
        this.limit = parameters
                .number("limit", 1, HistoryParameters.MAX_LIMIT)
                .orElse(isWholeFile() ? HistoryParameters.MAX_LIMIT : usual);
    }

    /** Returns whether the answer is a file with all pages. */
    boolean isWholeFile() {
        return !format.equals("json") && !parameters.has("limit");
    }

    /** Returns the most items that a page may have. */
    int limit() {
        return limit;
    }

    /** Returns the JSON answer, for adding the members that only one kind of list has. */
    ObjectNode json() {
        return json;
    }

    void warn(String text) {
        warnings.add(text);
    }

    /** Notes that the result also depends on messages without a position, which only a history rule records. */
    void needReadings() {
        needsReadings = true;
    }

    /** Adds a check for a mistake in the request, which runs only if the whole result is empty. */
    void warnIfEmpty(Hint hint) {
        hints.add(hint);
    }

    /** Reads the first page of the result, and sends it if it is JSON. A file is left to {@link #sendFile}. */
    void send(Coverage.Query query, Pages pages) throws HistoryException, WorldUnavailableException, IOException {
        Coverage before = query.read();
        Pages.Items page = pages.read(parameters.text("after"), limit);
        Coverage coverage = page.list().isEmpty() ? before : before.afterAnswer(query);
        RecordingStatus recording = RecordingStatus.of(coverage, parameters.now());
        boolean isOfEvents = listing == Listing.VISITS || listing == Listing.EVENTS;
        warnings.addAll(recording.warnings(needsReadings || !(isOfEvents || recording.positions())));
        if (page.list().isEmpty() && page.next() == null && !parameters.has("after")) {
            for (Hint hint : hints) {
                hint.find().ifPresent(warnings::add);
            }
        }
        if (!format.equals("json")) {
            file = new Begun(recording, page, pages);
            return;
        }
        json.putArray(listing.member()).addAll(page.list());
        json.put("next", page.next());
        request.send("application/json", json.putPOJO("recording", recording).putPOJO("warnings", warnings));
    }

    /** Sends the file, if the answer is one. Each further page waits for its turn, so a slow client delays no query. */
    void sendFile(FileAnswers downloads, HistoryApi.Turns turns) throws Exception {
        if (file == null) {
            return;
        }
        Begun begun = file;
        Context http = request.http();
        String entity = http.pathParamMap().getOrDefault("entity", request.query("entity"));
        String next = begun.first().next();
        if (next != null && !isWholeFile()) {
            FileAnswers.linkToNext(request, next);
        }
        if (begun.recording().lagSeconds() != null) {
            http.header("History-Lag-Seconds", Decimals.format(begun.recording().lagSeconds()));
        }
        FileAnswers.warn(request, warnings);
        ZoneId zone = parameters.zone();
        downloads.send(
                request,
                listing.name().toLowerCase(Locale.ROOT) + " " + entity,
                format,
                out -> format.equals("gpx")
                        ? new GpxExport(entity, out)
                        : listing.csv(json, CsvTable.of(format, out, zone)),
                new Export.Page(begun.first().list(), isWholeFile() ? next : null),
                after -> {
                    Pages.Items page = turns.call(() -> begun.pages().read(after, limit));
                    return new Export.Page(page.list(), page.next());
                });
    }
}
