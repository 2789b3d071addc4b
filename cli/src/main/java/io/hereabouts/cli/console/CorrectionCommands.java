package io.hereabouts.cli.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cli.common.Confirmation;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.TextTable;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code history} that list and undo replays, and that erase a range of times. */
final class CorrectionCommands {

    private CorrectionCommands() {}

    private static String local(Instant time) {
        return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
                time.truncatedTo(ChronoUnit.SECONDS).atZone(ZoneId.systemDefault()));
    }

    private static String local(JsonNode replay, String member) {
        return local(Instant.parse(replay.path(member).asText()));
    }

    @Command(
            name = "replays",
            description = "Lists the replays that can be undone, the newest first.",
            footer = "hereabouts history replays")
    static final class Replays implements Callable<Integer> {

        private static final String FIRST_PAGE = "/api/history/replays?limit=1000";

        @Mixin
        private ConsoleClient console;

        @Mixin
        private Findings findings;

        @Override
        public Integer call() throws Exception {
            ObjectNode answer = (ObjectNode) console.send("GET", FIRST_PAGE, "");
            for (JsonNode next = answer.remove("next"); next.isTextual(); ) {
                JsonNode page = console.send("GET", FIRST_PAGE + "&after=" + next.asText(), "");
                page.path("replays").forEach(answer.withArrayProperty("replays")::add);
                next = page.path("next");
            }
            answer.path("warnings").forEach(warning -> findings.warn(warning.asText()));
            TextTable table = new TextTable().row("ID", "BEGAN", "MESSAGES", "ENTITIES", "FIRST TIME", "LAST TIME");
            for (JsonNode replay : answer.path("replays")) {
                table.row(
                        replay.path("id").asText(),
                        local(replay, "began"),
                        replay.path("messages").asLong(),
                        replay.path("entities").asLong(),
                        local(replay, "firstTime"),
                        local(replay, "lastTime"));
            }
            return findings.report(
                    answer, answer.path("replays").isEmpty() ? List.of("0 replays") : table.lines(), true);
        }
    }

    /** A command that asks the console what it would delete, lets the user confirm that, and then deletes it. */
    abstract static class Deletion implements Callable<Integer> {

        @Mixin
        private ConsoleClient console;

        @Mixin
        private Findings findings;

        @Mixin
        private Confirmation confirmation;

        @Option(names = "--dry-run", description = "show what would be deleted, and delete nothing")
        private boolean dryRun;

        private JsonNode send(String method, String url, String body) throws Exception {
            JsonNode answer = console.send(method, url, body);
            answer.path("warnings").forEach(warning -> findings.warn(warning.asText()));
            return answer;
        }

        /** Describes what the console's answer is about, as the object of a sentence. */
        abstract String subject(JsonNode answer);

        /**
         * Runs the command, and returns its exit code.
         *
         * @param verb the name of the command
         * @param note what else the user must know about the result
         */
        final int delete(String verb, String method, String path, Map<String, String> query, String body, String note)
                throws Exception {
            if (!dryRun) {
                confirmation.requireFor("history " + verb);
            }
            String url = path + ConsoleClient.query(query) + (query.isEmpty() ? "" : "&") + "dryRun=";
            if (dryRun || !confirmation.isGiven()) {
                JsonNode plan = send(method, url + true, body);
                if (dryRun) {
                    return findings.report(plan, List.of("would " + verb + " " + subject(plan), note), true);
                }
                if (!confirmation.ask(note + "\nDo you want to " + verb + " " + subject(plan) + "?")) {
                    throw new FailedException("nothing was deleted");
                }
            }
            JsonNode answer = send(method, url + false, body);
            boolean isDone = answer.path("done").asBoolean();
            if (!isDone) {
                findings.warn("the history is not up to date yet. The request is stored in Kafka, and is completed in"
                        + " the background, as long as a tracker and the database are running");
            }
            String outcome = !isDone ? "asked to " + verb : verb.equals("undo") ? "undid" : "erased";
            return findings.report(answer, List.of(outcome + " " + subject(answer), note), true);
        }
    }

    @Command(
            name = "undo",
            description = {
                "Removes the messages, events, visits and state that a replay has made.",
                "What the replay has replaced comes back, except retained messages. Live data stays as it is. See"
                        + " docs/guides/replay.md."
            },
            footer = "hereabouts history undo readings-5f3a9c01 --yes")
    static final class Undo extends Deletion {

        @Parameters(paramLabel = "REPLAY", description = "id of the replay, as 'replay' and 'history replays' print it")
        private String id = "";

        @Override
        public Integer call() throws Exception {
            return delete(
                    "undo",
                    "DELETE",
                    "/api/history/replays/" + ConsoleClient.escaped(id),
                    Map.of(),
                    "",
                    "Any messages, events and visits of earlier replays that it has replaced come back.");
        }

        @Override
        String subject(JsonNode answer) {
            JsonNode replay = answer.path("replay");
            return replay.isMissingNode()
                    ? "replay " + id
                    : "replay %s, with %s of %s from %s to %s"
                            .formatted(
                                    id,
                                    Plural.of(replay.path("messages").asLong(), "message", "messages"),
                                    Plural.entities(replay.path("entities").asLong()),
                                    local(replay, "firstTime"),
                                    local(replay, "lastTime"));
        }
    }

    @Command(
            name = "erase",
            description = {
                "Erases the messages, events and visits of entities for a range of time.",
                "The command erases live and replayed data, and cannot be undone. It needs --day, --since or --from."
                        + " The latest state stays. See docs/guides/history.md."
            },
            footer = {
                "hereabouts history erase van/7 --day 2024-03-04 --dry-run",
                "hereabouts history erase --prefix van/ --since 2h"
            })
    static final class Erase extends Deletion {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "id of the entity")
        private @Nullable String entity;

        @Mixin
        private SelectionOptions selection;

        @Option(names = "--all", description = "erase the range for all entities")
        private boolean all;

        @Mixin
        private TimeRangeOptions times;

        private String during = "";

        @Override
        public Integer call() throws Exception {
            if ("".equals(entity) || selection.hasEmptyPrefix()) {
                throw new InputException("the id or --prefix is empty, expected a text that selects entities");
            }
            if (all == (entity != null || selection.selects())) {
                throw new InputException("either select entities by an id, --prefix, --category, --neighborhood,"
                        + " --within or --bbox, or give --all");
            }
            if (!times.hasStart()) {
                throw new InputException("give the range to erase with --day, --since or --from");
            }
            TimeRangeOptions.Range range = times.range(ZonedDateTime.now(ZoneId.systemDefault()));
            during = " from " + local(range.from()) + " to " + local(range.to());
            Map<String, String> query = selection.parameters();
            query.put("from", range.from().toString());
            query.put("to", range.to().toString());
            query.put("all", String.valueOf(all));
            if (entity != null) {
                query.put("entity", entity);
            }
            String body = Objects.requireNonNullElse(selection.descriptor(), "");
            if (selection.hasNeighborhood() && body.isEmpty()) {
                throw new InputException("--neighborhood is empty, expected a JSON descriptor");
            }
            return delete(
                    "erase",
                    "POST",
                    "/api/history/erase",
                    query,
                    body,
                    "An erasure covers live and replayed messages, events and visits, and cannot be undone.");
        }

        @Override
        String subject(JsonNode answer) {
            long count = answer.path("entities").asLong();
            String examples =
                    answer.path("examples").valueStream().map(JsonNode::asText).collect(Collectors.joining(", "));
            String more = count > answer.path("examples").size() ? ", …" : "";
            return "the history of " + Plural.entities(count) + (count == 0 ? "" : " (" + examples + more + ")")
                    + during;
        }
    }
}
