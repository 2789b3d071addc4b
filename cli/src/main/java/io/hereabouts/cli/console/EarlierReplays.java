package io.hereabouts.cli.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.common.CredentialOptions;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.json.JsonMappers;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the rows of a guessed mapping with those that earlier replays have left in the history. A guess depends on
 * the name and the columns of a file, so a corrected copy of that file can get other topic names or fields. Its rows
 * would then be counted in addition to the wrong rows. Not thread-safe.
 */
public final class EarlierReplays {

    private final ConsoleClient console;

    /** The parts of a message that decide, besides its entity and time, which rows it replaces. */
    private record Shape(String topic, Set<String> fields) {

        static Shape of(String topic, JsonNode payload) {
            Set<String> fields = new LinkedHashSet<>();
            payload.fieldNames().forEachRemaining(fields::add);
            return new Shape(topic, fields);
        }

        /** Every guessed payload has the field {@code time}, which is no reading. */
        boolean sharesReadingWith(Shape other) {
            return fields.stream()
                    .filter(field -> !field.equals("time"))
                    .anyMatch(field -> other.fields.stream().anyMatch(field::equalsIgnoreCase));
        }

        @Override
        public String toString() {
            return "the topic name " + topic + " and the fields " + String.join(", ", fields);
        }
    }

    public EarlierReplays(SettingsOptions settings, CredentialOptions credentials) {
        this.console = new ConsoleClient(settings, credentials);
    }

    /**
     * Checks rows with one request for each.
     *
     * @throws InputException if a row repeats a reading of an earlier replay, but would not replace it
     * @throws FailedException if the console does not answer, or does not let this user read the history
     */
    public void requireReplaceable(List<Replay.Row> rows)
            throws InputException, FailedException, InvalidSettingsException, InterruptedException,
                    JsonProcessingException {
        for (Replay.Row row : rows) {
            Shape guessed = Shape.of(row.topic().value(), JsonMappers.PAYLOADS.readTree(row.payload()));
            List<Shape> earlier =
                    shapesAt(row).stream().filter(guessed::sharesReadingWith).toList();
            if (!earlier.isEmpty() && !earlier.contains(guessed)) {
                throw new InputException("nothing was published, because the rows would be counted twice. An earlier"
                        + " replay has sent a row of " + row.entity().value() + " at " + row.time() + " with "
                        + earlier.getFirst() + ", and this guess has " + guessed + ". To correct that replay, give"
                        + " this file the name and the columns of the earlier file, or undo that replay first;"
                        + " 'hereabouts history replays' lists its id. To keep both, save the mapping above, and give"
                        + " it as --mapping FILE.");
            }
        }
    }

    private List<Shape> shapesAt(Replay.Row row)
            throws InputException, FailedException, InvalidSettingsException, InterruptedException {
        String query = ConsoleClient.query(Map.of(
                "entity", row.entity().value(),
                "from", row.time().toString(),
                "to", row.time().plusMillis(1).toString()));
        var response = console.exchange("GET", "/api/history/messages" + query, "", Map.of());
        if (response.statusCode() == 400) {
            // A file can have times that no query accepts, and the history then has no row to compare.
            return List.of();
        }
        return console.answer(response)
                .path("messages")
                .valueStream()
                .filter(message -> message.path("replayed").asBoolean())
                .map(message -> Shape.of(message.path("topic").asText(), message.path("payload")))
                .toList();
    }
}
