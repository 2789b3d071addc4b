package io.hereabouts.cli.console;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.history.GpxExport;
import io.hereabouts.console.history.Listing;
import io.hereabouts.runtime.settings.DurationConverter;
import java.io.IOException;
import java.io.Writer;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code history}, which queries the recorded history through the console's HTTP API. */
@Command(
        name = "history",
        description = {
            "Shows recorded tracks, readings, visits and events.",
            "The command asks the console over HTTP. Positions, visits and events are always recorded. Other readings"
                    + " need a rule under 'history'. See docs/guides/history.md."
        },
        subcommands = {
            HistoryCommand.Track.class,
            HistoryCommand.Messages.class,
            HistoryCommand.Visits.class,
            HistoryCommand.Entities.class,
            HistoryCommand.Series.class,
            HistoryCommand.Days.class,
            HistoryCommand.Events.class,
            CorrectionCommands.Replays.class,
            CorrectionCommands.Undo.class,
            CorrectionCommands.Erase.class
        },
        footer = {"hereabouts history track van/7 --since 2h", "hereabouts history visits van/7 --day yesterday"})
public final class HistoryCommand {

    @Command(
            name = "track",
            description = "Shows the positions of entities, the oldest first.",
            footer = {
                "hereabouts history track van/7 --day 2024-03-04 --format gpx",
                "hereabouts history track --prefix van/ --day yesterday -o tracks.csv"
            })
    static final class Track extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "id of the entity")
        private @Nullable String entity;

        @Option(
                names = "--simplify",
                paramLabel = "METERS",
                description = "omit fixes that can be interpolated with at most this error; stops are kept")
        private @Nullable String simplify;

        @Override
        public Integer call() throws Exception {
            if (entity != null && !selects()) {
                parameter("simplify", simplify);
                return print(Listing.TRACK, "/api/history/track/" + ConsoleClient.escaped(entity));
            }
            if (!selects()) {
                throw new InputException("give an entity id, or options that select entities, such as --prefix");
            }
            if (simplify != null) {
                throw new InputException("--simplify is only for the whole track of one entity");
            }
            parameter("entity", entity);
            parameter("located", true);
            return print(Listing.MESSAGES, "/api/history/messages");
        }

        @Override
        Export gpx(Writer out) throws InputException, IOException {
            return entity == null || selects() ? super.gpx(out) : new GpxExport(entity, out);
        }
    }

    /** The options that choose messages, and fields in them. */
    static final class MessageOptions {

        @Option(
                names = "--field",
                paramLabel = "NAME",
                description =
                        "a field of the payload, such as speed or engine.rpm; '.' for the whole payload; can be repeated")
        private List<String> field = new ArrayList<>();

        @Option(
                names = "--fields",
                split = ",",
                paramLabel = "NAME",
                description = "several fields, separated by commas")
        private List<String> fields = new ArrayList<>();

        @Option(names = "--topic", paramLabel = "FILTER", description = "only messages that match this topic filter")
        private @Nullable String topic;

        @Option(
                names = "--filter",
                paramLabel = "EXPRESSION",
                description = "only messages for which this CEL expression is true, such as 'payload.speed >= 0'")
        private @Nullable String filter;

        List<String> names() {
            return Stream.concat(field.stream(), fields.stream().map(String::strip))
                    .toList();
        }

        void addTo(HistoryQuery query) {
            query.fields(names());
            query.parameter("topic", topic);
            query.parameter("filter", filter);
        }
    }

    @Command(
            name = "messages",
            description = {
                "Shows messages as rows, with a column for each field.",
                "The rows are ordered by entity, and then by time. Without --field, CSV has all fields."
            },
            footer = {
                "hereabouts history messages sensor/102 --day 2024-03-04",
                "hereabouts history messages --category detector --since 30d -o readings.csv"
            })
    static final class Messages extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "only messages of this entity")
        private @Nullable String entity;

        @Mixin
        private MessageOptions messages;

        @Override
        public Integer call() throws Exception {
            parameter("entity", entity);
            messages.addTo(this);
            return print(Listing.MESSAGES, "/api/history/messages");
        }
    }

    @Command(
            name = "days",
            description = {
                "Shows a daily sheet: distance, first and last fix, visits.",
                "Each entity has a row for each day in the local time zone. The range is extended to whole days."
            },
            footer = {
                "hereabouts history days --prefix van/ --day yesterday",
                "hereabouts history days --prefix van/ --since 30d -o fleet.csv"
            })
    static final class Days extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "only the days of this entity")
        private @Nullable String entity;

        @Override
        public Integer call() throws Exception {
            parameter("entity", entity);
            parameter("timeZone", ZoneId.systemDefault());
            return print(Listing.DAYS, "/api/history/days");
        }
    }

    @Command(
            name = "visits",
            description = "Shows who was at which geofence, and for how long.",
            footer = {
                "hereabouts history visits van/7 --day yesterday",
                "hereabouts history visits --geofence site/13 --since 7d --format csv"
            })
    static final class Visits extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "only visits by this entity")
        private @Nullable String entity;

        @Option(names = "--geofence", paramLabel = "SITE", description = "only visits to the geofence with this id")
        private @Nullable String geofence;

        @Option(names = "--collection", paramLabel = "NAME", description = "only visits in this geofence collection")
        private @Nullable String collection;

        @Override
        public Integer call() throws Exception {
            parameter("entity", entity);
            parameter("geofence", geofence);
            parameter("collection", collection);
            return print(Listing.VISITS, "/api/history/visits");
        }
    }

    @Command(
            name = "entities",
            description = "Shows the entities that had a fix in an area.",
            footer = "hereabouts history entities --within 'CIRCLE (13.4 52.5, 300)'")
    static final class Entities extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "only this entity")
        private @Nullable String entity;

        @Override
        public Integer call() throws Exception {
            if (!selects()) {
                throw new InputException("give an area with --within or --bbox");
            }
            parameter("entity", entity);
            return print(Listing.ENTITIES, "/api/history/entities");
        }
    }

    @Command(
            name = "series",
            description = "Shows fields over time, the increase of a counter, or the distance traveled.",
            footer = {
                "hereabouts history series van/7 --field speed --step 5m",
                "hereabouts history series sensor/102 --field speed --weight vehicles",
                "hereabouts history series bay/3 --field occupied --kind level --step 1h",
                "hereabouts history series meter/5 --field kwh --kind counter --step 1d",
                "hereabouts history series --prefix van/ --kind distance --by entity --step 1d",
                "hereabouts history series --prefix sensor/ --fields vehicles,speed --by entity",
                "hereabouts history series --neighborhood near.json --field speed --since 7d"
            })
    static final class Series extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "id of the entity")
        private @Nullable String entity;

        @Mixin
        private MessageOptions messages;

        @Option(
                names = "--by",
                paramLabel = "entity",
                description = "a row for each entity and step; by default, the selected entities are combined")
        private @Nullable String by;

        @Option(
                names = "--kind",
                paramLabel = "KIND",
                description = "sample for readings at intervals (default), level for a value that holds until the next"
                        + " (default for results of aggregates), counter for a meter, or distance for the meters"
                        + " traveled, which needs no --field")
        private @Nullable String kind;

        @Option(
                names = "--max-age",
                paramLabel = "DURATION",
                description = "how long a level holds at most (default 1d), or how far outside the range the nearest"
                        + " readings of a counter or a distance are searched at least (default 7d)")
        private @Nullable String maxAge;

        @Option(
                names = "--step",
                paramLabel = "DURATION",
                description =
                        "length of a step on the local clock, such as 5m or 1d, or in seconds; the default gives at"
                                + " most 300 steps")
        private @Nullable String step;

        @Option(
                names = "--weight",
                paramLabel = "NAME",
                description =
                        "a field that weights the mean of samples; messages without a positive weight are omitted")
        private @Nullable String weight;

        @Override
        public Integer call() throws Exception {
            if (entity == null && !selects() && by == null) {
                throw new InputException("give an entity id, options that select entities, or --by entity");
            }
            if (messages.names().isEmpty() && !"distance".equals(kind)) {
                throw new InputException("give either --field or --kind distance");
            }
            parameter("entity", entity);
            messages.addTo(this);
            parameter("by", by);
            parameter("weight", weight);
            parameter("timeZone", ZoneId.systemDefault());
            parameter("step", step == null ? null : seconds("--step", step));
            parameter("kind", kind);
            parameter("maxAge", maxAge == null ? null : seconds("--max-age", maxAge));
            return print(Listing.SERIES, "/api/history/series");
        }

        private static long seconds(String option, String text) throws InputException {
            if (!text.matches("\\d{1,9}[smhd]?")) {
                throw new InputException(option + " is '" + text + "', expected a duration such as 30s, 5m, 1h or 1d");
            }
            return DurationConverter.parse(text.matches("\\d+") ? text + "s" : text)
                    .toSeconds();
        }
    }

    @Command(
            name = "events",
            description = "Shows the tracker's events, the newest first.",
            footer = "hereabouts history events --rule speeding --day today")
    static final class Events extends HistoryQuery {

        @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "only events of this entity or geofence")
        private @Nullable String entity;

        @Option(
                names = "--rule",
                paramLabel = "NAME",
                description = "only events of this collection, silence rule or alarm")
        private @Nullable String rule;

        @Override
        public Integer call() throws Exception {
            parameter("entity", entity);
            parameter("rule", rule);
            return print(Listing.EVENTS, "/api/events");
        }
    }
}
