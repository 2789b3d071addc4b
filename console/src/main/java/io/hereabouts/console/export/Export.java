package io.hereabouts.console.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Throwables;
import io.hereabouts.runtime.http.HttpStatusException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Writes the pages of a list as one file, and holds only one page in memory. The console and the commands share the
 * implementations, so their files are the same. Not thread-safe.
 */
public interface Export {

    /**
     * The items of one page, as they are in a JSON answer.
     *
     * @param next the parameter {@code after} for the next page; null on the last page
     */
    record Page(List<? extends JsonNode> items, @Nullable String next) {}

    interface Source {
        /** Reads the page after a {@link Page#next}. */
        Page read(String after) throws Exception;

        private @Nullable Page following(Page page) throws Exception {
            String next = page.next();
            return next == null ? null : readPatiently(() -> read(next));
        }
    }

    /**
     * Reads a page, and tries eight times in about 13 s while the console is busy, so that a busy moment ends no export.
     * The console is busy if the failure is, or is caused by, an {@link HttpStatusException} with the status 429.
     */
    static <T> T readPatiently(Callable<T> page) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                return page.call();
            } catch (Exception e) {
                boolean isBusy = Throwables.getCausalChain(e).stream()
                        .anyMatch(cause -> cause instanceof HttpStatusException http && http.status() == 429);
                if (!isBusy || attempt == 8) {
                    throw e;
                }
            }
            // Most refusals follow a wait in the console, but those of a proxy or a full console come at once.
            Thread.sleep(Duration.ofMillis(50L << attempt));
        }
    }

    interface Progress {
        /**
         * Is called after each page. An exception ends the export.
         *
         * @param isSurvey whether the page was read only to find the columns
         */
        void onPage(Page page, boolean isSurvey) throws Exception;
    }

    /** Returns whether the columns depend on the items, so that all pages must be {@linkplain #survey surveyed}. */
    default boolean needsSurvey() {
        return false;
    }

    /** Notes the columns that the items of a page need, before the first page is written. */
    default void survey(List<? extends JsonNode> items) throws IOException {}

    /** Writes the items of the next page. */
    void write(List<? extends JsonNode> items) throws IOException;

    /** Completes the file after its last page, without closing the writer. */
    default void finish() throws IOException {}

    /** Marks the file as incomplete. A format such as XML needs no mark, because it is invalid without its end. */
    default void abandon(String reason) throws IOException {}

    /**
     * Writes a whole list, whose further pages are {@linkplain #readPatiently read patiently}. If a page fails for good,
     * the file is {@linkplain #abandon marked}, and the failure is thrown.
     */
    default void writeAll(Page first, Source rest, Progress progress) throws Exception {
        try {
            for (boolean isSurvey : needsSurvey() ? List.of(true, false) : List.of(false)) {
                for (Page page = first; page != null; page = rest.following(page)) {
                    if (isSurvey) {
                        survey(page.items());
                    } else {
                        write(page.items());
                    }
                    progress.onPage(page, isSurvey);
                }
            }
        } catch (Exception e) {
            try {
                abandon(
                        e instanceof HttpStatusException || !(e instanceof RuntimeException)
                                ? String.valueOf(e.getMessage())
                                : "internal error");
            } catch (IOException unwritable) {
                e.addSuppressed(unwritable);
            }
            throw e;
        }
        finish();
    }
}
