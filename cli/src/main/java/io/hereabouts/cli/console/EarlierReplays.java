package io.hereabouts.cli.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.hereabouts.cli.common.CredentialOptions;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the rows of a guessed mapping with those that earlier replays have left in the history or the state. A
 * guess depends on the name and the columns of a file, so a corrected copy of that file can get other topic names or
 * fields. Its rows would then be counted in addition to the wrong rows. Not thread-safe.
 */
public final class EarlierReplays {

    /** Several rows are compared, because a correction may have added or changed the first. */
    private static final int COMPARED_ROWS = 10;

    private final ConsoleClient console;

    private record Moment(EntityId entity, Instant time) {
        static Moment of(Replay.Row row) {
            return new Moment(row.entity(), row.time());
        }
    }

    /** The parts of a message that decide, besides its entity and time, which rows it replaces. */
    private record Shape(String topic, Set<String> fields) {

        static Shape of(String topic, JsonNode payload) {
            Set<String> fields = new LinkedHashSet<>();
            payload.fieldNames().forEachRemaining(fields::add);
            return new Shape(topic, fields);
        }

        static Shape of(Replay.Row row) throws JsonProcessingException {
            return of(row.topic().value(), JsonMappers.PAYLOADS.readTree(row.payload()));
        }

        /** Returns the shape of the newest of the messages whose fields the state has merged for a topic name. */
        static Shape ofNewest(JsonNode values) {
            Shape shape = of(values.path("topic").asText(), values.path("payload"));
            values.path("fieldTimes").forEachEntry((field, time) -> {
                if (time.equals(values.path("time"))) {
                    shape.fields.add(field);
                } else {
                    shape.fields.remove(field);
                }
            });
            return shape;
        }

        boolean isPartOf(Shape other) {
            return topic.equals(other.topic) && other.fields.containsAll(fields);
        }

        /**
         * A copy has added, removed or renamed columns. Files with different topic names that only share a column, such
         * as a quality, are no copies.
         */
        boolean hasSameReadings(Shape other) {
            Set<String> own = readings();
            Set<String> others = other.readings();
            return !Collections.disjoint(own, others)
                    && (topic.equals(other.topic) || own.containsAll(others) || others.containsAll(own));
        }

        /** Every guessed payload has the field {@code time}, which is no reading. */
        private Set<String> readings() {
            return fields.stream()
                    .filter(field -> !field.equals("time"))
                    .map(field -> field.toLowerCase(Locale.ROOT))
                    .collect(Collectors.toSet());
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
     * Checks the first rows of a replay, with one request for each. If the history has none of them, the latest state
     * of their entities is checked, which can take a pass through the files.
     *
     * @throws InputException if a row repeats a reading of an earlier replay, but would not replace it
     * @throws FailedException if the console does not answer, or does not let this user read the history or the state
     * @throws IOException if a file cannot be read
     */
    public void requireReplaceable(ReplayConfig config)
            throws InputException, FailedException, InvalidSettingsException, InterruptedException, IOException {
        List<Replay.Row> first = Replay.firstRows(config, _ -> true, COMPARED_ROWS);
        boolean isRecorded = false;
        for (Replay.Row row : first) {
            JsonNode messages = recordedAt(row);
            isRecorded |= !messages.isEmpty();
            requireReplaceable(
                    row,
                    messages.valueStream()
                            .filter(message -> message.path("replayed").asBoolean())
                            .map(message -> Shape.of(message.path("topic").asText(), message.path("payload")))
                            .toList());
        }
        if (!isRecorded) {
            compareWithState(config, first);
        }
    }

    private static void requireReplaceable(Replay.Row row, List<Shape> sent)
            throws InputException, JsonProcessingException {
        Shape guessed = Shape.of(row);
        List<Shape> earlier = sent.stream().filter(guessed::hasSameReadings).toList();
        if (!earlier.isEmpty() && !earlier.contains(guessed)) {
            throw new InputException("nothing was published, because the rows might be counted twice. If these are"
                    + " other readings than those of an earlier replay, save the mapping above, and give it as"
                    + " --mapping FILE. If this file corrects that replay, give it the name and the columns of the"
                    + " earlier file, or undo that replay first; 'hereabouts history replays' lists its id. That"
                    + " replay has sent a row of " + row.entity().value() + " at " + row.time() + " with "
                    + earlier.getFirst() + ", and this guess has " + guessed + ".");
        }
    }

    /**
     * Readings without a position are not recorded until a rule exists, and that rule then records all replays. The
     * state has the last message of an earlier replay, so the replays overlap if the files have a row of that time.
     */
    private void compareWithState(ReplayConfig config, List<Replay.Row> first)
            throws InputException, FailedException, InvalidSettingsException, InterruptedException, IOException {
        JsonNode replays =
                console.send("GET", "/api/history/replays?limit=1000", "").path("replays");
        if (replays.isEmpty()) {
            return;
        }
        ListMultimap<Moment, Shape> newest = ArrayListMultimap.create();
        for (EntityId entity : first.stream().map(Replay.Row::entity).distinct().toList()) {
            for (JsonNode values : valuesOf(entity)) {
                Instant time = Instant.parse(values.path("time").asText());
                // The state does not say whether values are live, but those outside of all replays must be.
                if (countCovering(replays, time) > 0) {
                    newest.put(new Moment(entity, time), Shape.ofNewest(values));
                }
            }
        }
        if (!newest.isEmpty()) {
            for (Replay.Row row :
                    Replay.firstRows(config, each -> newest.containsKey(Moment.of(each)), COMPARED_ROWS)) {
                List<Shape> sent = newest.get(Moment.of(row));
                // The state merges the fields of several replays, and one of these can have had the shape of this row.
                if (countCovering(replays, row.time()) == 1 || sent.stream().noneMatch(Shape.of(row)::isPartOf)) {
                    requireReplaceable(row, sent);
                }
            }
        }
    }

    private static long countCovering(JsonNode replays, Instant time) {
        return replays.valueStream()
                .filter(replay ->
                        !time.isBefore(Instant.parse(replay.path("firstTime").asText())))
                .filter(replay ->
                        !time.isAfter(Instant.parse(replay.path("lastTime").asText())))
                .count();
    }

    private JsonNode valuesOf(EntityId entity)
            throws InputException, FailedException, InvalidSettingsException, InterruptedException {
        var response = console.exchange("GET", "/api/state/" + ConsoleClient.escaped(entity.value()), "", Map.of());
        return response.statusCode() == 404
                ? MissingNode.getInstance()
                : console.answer(response).path("properties").path("payloads");
    }

    private JsonNode recordedAt(Replay.Row row)
            throws InputException, FailedException, InvalidSettingsException, InterruptedException {
        String query = ConsoleClient.query(Map.of(
                "entity", row.entity().value(),
                "from", row.time().toString(),
                "to", row.time().plusMillis(1).toString()));
        var response = console.exchange("GET", "/api/history/messages" + query, "", Map.of());
        if (response.statusCode() == 400) {
            // A file can have times that no query accepts, and the history then has no row to compare.
            return MissingNode.getInstance();
        }
        return console.answer(response).path("messages");
    }
}
