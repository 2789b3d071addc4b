package io.hereabouts.cli.replay;

import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.MqttSecurityOptions;
import io.hereabouts.cli.common.PropertyPrefixOption;
import io.hereabouts.cli.common.RefusedRows;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.ShutdownHook;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.replay.EarlierReplays;
import io.hereabouts.connectors.replay.InvalidFileException;
import io.hereabouts.connectors.replay.LineFormat;
import io.hereabouts.connectors.replay.MappingGuess;
import io.hereabouts.connectors.replay.Pace;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayFailedException;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.replay.kafka.EntityCheckingSink;
import io.hereabouts.connectors.replay.kafka.KnownEntities;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.connectors.replay.mqtt.MqttPublicationSink;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarStyle;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "replay",
        description = {
            "Publishes recorded data from CSV, Excel, NDJSON or GPX files.",
            "Publishes the rows or track points in the order of their event time. The command writes"
                    + " directly to Kafka, or with --mqtt to an edge. It reports and skips invalid lines and"
                    + " damaged files. Its rows replace those of earlier replays with the same entity, topic name, time"
                    + " and fields, and 'history undo' takes it back. See docs/guides/replay.md.",
            "The exit code is 1 if Kafka or the edge failed or refused publications, if a file was"
                    + " damaged, or if no line was valid. It is 2 if an option, the mapping or a file is wrong, and 4"
                    + " if some lines were invalid."
        },
        footer = {
            "# Replay an hour of data in each minute.",
            "hereabouts replay readings.csv --speed 60",
            "# Print the first messages, and publish nothing.",
            "hereabouts replay readings.csv --dry-run",
            "# Save the guessed mapping, so that you can correct it first.",
            "hereabouts replay readings.csv --guess-mapping > mapping.json",
            "hereabouts replay readings.csv --mapping mapping.json",
            "# A GPX track needs no mapping.",
            "hereabouts replay walk.gpx --speed 1"
        })
public final class ReplayCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Mixin
    private ReplayOptions replay;

    @Parameters(
            arity = "1..*",
            paramLabel = "FILE",
            description =
                    "CSV, Excel (.xlsx), NDJSON (.ndjson, .jsonl) or GPX (.gpx) files, also gzipped or zipped; the mapping can"
                            + " set the format")
    private List<Path> files = List.of();

    @Option(
            names = "--mapping",
            paramLabel = "FILE",
            description = "YAML or JSON file that maps a row to a publication; guessed by default")
    private @Nullable Path mapping;

    @Option(
            names = "--guess-mapping",
            description = "guess a mapping from the first file and print it; publishes nothing")
    private boolean guessMapping;

    @Mixin
    private GuessOptions declared;

    @Option(
            names = "--dry-run",
            description = "read the files, and print their first messages; publishes nothing, and needs no Kafka")
    private boolean dryRun;

    @Mixin
    private RefusedRows refusedRows;

    @Option(
            names = "--mqtt",
            paramLabel = "HOST:PORT",
            description = "publish to this edge with MQTT 5 at QoS 1, instead of writing to Kafka")
    private @Nullable String mqtt;

    @Mixin
    private MqttSecurityOptions access;

    @Mixin
    private PropertyPrefixOption prefix;

    @Option(names = "--json", description = "print the final report as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        if (guessMapping) {
            printGuessedMapping();
            return 0;
        }
        ReplayConfig config = replay.config(files, mapping());
        Thread self = Thread.currentThread();
        ShutdownHook shutdown = ShutdownHook.onSignal(self::interrupt);
        try (PublicationSink sink = dryRun ? new DryRun() : sink(config)) {
            ReplayReport report = run(dryRun ? config.withPace(Pace.MAX) : config.withNames(names()), sink);
            print(report, sink);
            if (report.sent() == 0 && report.outside() > 0) {
                spec.commandLine()
                        .getErr()
                        .println("note: no valid row is between --from and --to; the other rows have times from "
                                + report.firstOutside() + " to " + report.lastOutside());
            }
            awaitEntityCheck(sink);
            return report.refusedInAll() > 0 || report.skippedDamagedFiles()
                    ? 1
                    : refusedRows.exitCode(report.sent() + report.outside(), report.bad());
        } catch (ReplayFailedException e) {
            if (json) {
                spec.commandLine().getOut().println(Json.of(e.report()));
            }
            printId(e.report());
            throw new FailedException(String.valueOf(e.getMessage()));
        } catch (SinkFailedException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } finally {
            shutdown.complete();
        }
    }

    private void compareWithEarlierReplays(ReplayConfig config, KafkaConnection kafka, TopicCatalogue topics)
            throws InputException, FailedException {
        try (ProgressBar bar = readingBar("comparing with earlier replays")) {
            Optional<String> problem =
                    EarlierReplays.problem(config, ids -> KnownEntities.states(kafka, topics, ids, bar::step));
            if (problem.isPresent()) {
                throw new InputException(
                        "nothing was published, because the rows might be counted twice. " + problem.get());
            }
        } catch (InterruptException | InterruptedIOException e) {
            throw new FailedException("interrupted; nothing was published");
        } catch (KafkaException e) {
            throw new FailedException("nothing was published, because the guess cannot be compared with earlier"
                    + " replays: " + e.getMessage() + ". The comparison reads the changelog of the trackers in Kafka."
                    + " To go on without it, save the mapping above, and give it as --mapping FILE.");
        } catch (InvalidFileException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw InputException.unreadable(files.getFirst().toString(), e);
        }
    }

    private void printGuessedMapping() throws InputException, InvalidSettingsException {
        if (mapping != null) {
            throw new InputException("give either --mapping or --guess-mapping, but not both");
        }
        MappingGuess guess = guess();
        print(guess, spec.commandLine().getOut());
        guess.questions().forEach(question -> spec.commandLine().getErr().println("note: " + question));
    }

    private void print(MappingGuess guess, PrintWriter out) {
        out.println(guess.json());
        guess.doubts().forEach(doubt -> spec.commandLine().getErr().println("note: " + doubt));
    }

    private MappingGuess guess() throws InputException, InvalidSettingsException {
        Supplier<Set<String>> known = knownIds();
        try {
            return MappingGuess.of(files, declared.choices(), ZoneId.systemDefault(), known);
        } catch (InvalidFileException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw InputException.unreadable(files.getFirst().toString(), e);
        }
    }

    /** Returns the reader of the installation's ids, or null with {@code --mqtt}, which never connects to Kafka. */
    private @Nullable Supplier<Set<String>> knownIds() throws InputException, InvalidSettingsException {
        if (mqtt != null) {
            return null;
        }
        StackSettings settings = options.load();
        KafkaConnection kafka = Settings.kafka(settings);
        TopicCatalogue topics = Settings.topics(settings);
        return () -> {
            try (ProgressBar bar = readingBar("reading the known ids")) {
                return KnownEntities.read(kafka, topics, bar::step);
            }
        };
    }

    /** Counts the records that are read from Kafka before a replay, which can be millions even for a small file. */
    private ProgressBar readingBar(String task) {
        return Terminal.progressBar(spec.commandLine().getErr(), "records", 1)
                .setTaskName(task)
                .setInitialMax(-1)
                .setStyle(ProgressBarStyle.ASCII)
                .clearDisplayOnFinish()
                .build();
    }

    private ReplayReport run(ReplayConfig config, PublicationSink sink) throws ReplayFailedException, InputException {
        try (ReplayProgressBar bar = new ReplayProgressBar(spec.commandLine().getErr())) {
            return Replay.run(config, sink, PaceClock.SYSTEM, bar);
        } catch (ReplayFailedException e) {
            // After Ctrl-C, the published ids are still compared with the world model. Users stop a slow replay when
            // no message arrives, and unknown entities may be the reason.
            if (e.getCause() instanceof InterruptedException) {
                awaitEntityCheck(sink);
            }
            throw e;
        } catch (InvalidFileException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new InputException("cannot be read or written: " + e);
        }
    }

    private static void awaitEntityCheck(PublicationSink sink) {
        if (sink instanceof EntityCheckingSink checking) {
            checking.awaitCheck();
        }
    }

    private PublicationSink sink(ReplayConfig config)
            throws InputException, FailedException, InvalidSettingsException, SinkFailedException, InterruptedException,
                    ExecutionException {
        if (mqtt == null) {
            if (access.isEncrypted()) {
                throw new InputException("--tls, --cafile, --cert and --key: these options need --mqtt");
            }
            StackSettings settings = options.load();
            TopicCatalogue topics = WorldAccess.topicsForWriting(settings);
            if (isGuessed()) {
                compareWithEarlierReplays(config, Settings.kafka(settings), topics);
            }
            PublicationSink sink = KafkaPublicationSink.openForReplay(Settings.kafka(settings), topics, names());
            PrintWriter err = spec.commandLine().getErr();
            return new EntityCheckingSink(sink, Settings.kafka(settings), topics, warning -> {
                err.println("warning: " + warning);
                err.flush();
            });
        }
        for (String useless : List.of("--kafka", "--set", "--config")) {
            if (spec.commandLine().getParseResult().hasMatchedOption(useless)) {
                throw new InputException(
                        "--mqtt and " + useless + " cannot be combined, because --mqtt does not connect to Kafka");
            }
        }
        RowMapping read = config.mapping();
        if (read.qos() != 1) {
            throw new InputException(
                    "--mqtt publishes at QoS 1, but qos of --mapping " + mapping + " is " + read.qos());
        }
        if (read.shared().hasTwoTimes()) {
            throw new InputException("--mqtt sends one time for a message and its position, but --mapping " + mapping
                    + " has both time and location.time; replay without --mqtt, or remove one of them");
        }
        if (isGuessed()) {
            spec.commandLine()
                    .getErr()
                    .println("note: --mqtt cannot compare the guess with earlier replays. If this file corrects one"
                            + " that had another name or other columns, undo that replay, or its rows count too.");
        }
        try {
            return MqttPublicationSink.open(
                    MqttAddress.parse(mqtt), access.applyTo(Mqtt5Client.builder()), prefix.names());
        } catch (IllegalArgumentException e) {
            throw new InputException("--mqtt: " + e.getMessage());
        }
    }

    /** Returns the names of the user properties. Without {@code --mqtt}, the settings can supply their prefix. */
    private UserPropertyNames names() throws InputException, InvalidSettingsException {
        UserPropertyNames given = prefix.names();
        return mqtt != null || !given.prefix().isEmpty()
                ? given
                : new UserPropertyNames(options.load().mqtt().propertyPrefix().orElse(""));
    }

    private boolean isGuessed() {
        return mapping == null && files.stream().anyMatch(file -> LineFormat.of(file) != LineFormat.GPX);
    }

    private RowMapping mapping() throws InputException, InvalidSettingsException {
        if (isGuessed()) {
            return guessedMapping();
        }
        declared.requireNoGuess();
        try {
            RowMapping read = mapping == null ? RowMapping.gpx() : RowMapping.load(mapping);
            return read.withDialect(declared.applyTo(read.file().dialect()));
        } catch (IOException e) {
            throw InputException.unreadable("--mapping " + mapping, e);
        } catch (InvalidDocumentException e) {
            throw new InputException("--mapping " + mapping + ": " + e.getMessage());
        }
    }

    /** Guesses and prints a mapping. An ambiguous guess is refused, because publications cannot be taken back. */
    private RowMapping guessedMapping() throws InputException, InvalidSettingsException {
        if (files.stream().map(LineFormat::of).distinct().count() > 1) {
            throw new InputException("--mapping: cannot be guessed for files of different formats");
        }
        MappingGuess guess = guess();
        PrintWriter err = spec.commandLine().getErr();
        err.println(files.getFirst().getFileName() + ": guessed this --mapping");
        print(guess, err);
        if (!guess.questions().isEmpty()) {
            throw new InputException("nothing was published, because the guess is uncertain. "
                    + String.join(" ", guess.questions())
                    + " You can also correct the mapping above, save it, and give it as --mapping FILE.");
        }
        return guess.mapping();
    }

    private void printId(ReplayReport report) {
        if (report.id() != null && !json && !dryRun) {
            PrintWriter out = spec.commandLine().getOut();
            out.println("replay id: " + report.id() + "; 'hereabouts history undo " + report.id() + "' takes it back");
            out.flush();
        }
    }

    private void print(ReplayReport report, PublicationSink sink) {
        PrintWriter out = spec.commandLine().getOut();
        if (sink instanceof DryRun dry) {
            dry.print(report, json, out);
        } else {
            out.println(json ? Json.of(report) : report.toString());
            printId(report);
        }
        out.flush();
        if (report.bad() > 0 && !replay.keepsRejects()) {
            spec.commandLine().getErr().println("note: --rejects FILE keeps the bad lines");
        }
    }
}
