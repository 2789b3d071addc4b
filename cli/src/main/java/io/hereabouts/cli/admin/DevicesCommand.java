package io.hereabouts.cli.admin;

import io.hereabouts.bridge.devices.DeviceMessage;
import io.hereabouts.bridge.devices.DevicesFile;
import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code devices}: the commands for the devices file. */
@Command(
        name = "devices",
        description = "Tries the rules for devices that cannot send user properties.",
        subcommands = DevicesCommand.Try.class)
public final class DevicesCommand {

    /** {@code devices try}. */
    @Command(
            name = "try",
            description = {
                "Checks the devices file, and prints the rule, the entity and the location of a message.",
                "Needs no running edge. Exit code 0 if a rule matches and finds all its values, else 1."
            })
    static final class Try implements Callable<Integer> {

        @Parameters(index = "0", paramLabel = "TOPIC", description = "topic name")
        private String topic = "";

        @Parameters(index = "1", paramLabel = "PAYLOAD", arity = "0..1", description = "default: empty")
        private String payload = "";

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "the devices file; default: devices.file")
        private @Nullable Path file;

        @Option(
                names = {"-i", "--id"},
                paramLabel = "ID",
                description = "client id of the publisher, for {clientid}")
        private String client = "";

        @Option(
                names = {"-u", "--username"},
                paramLabel = "USER",
                description = "its user, for {username}")
        private String user = "";

        @Mixin
        private SettingsOptions options;

        @Mixin
        private Findings findings;

        @Override
        public Integer call() throws InputException, InvalidSettingsException {
            TopicName name = InputException.checked("", () -> TopicName.parse(topic));
            RuleReport report = RuleReport.of(
                    read(options.load()),
                    new DeviceMessage(
                            name.value(),
                            StandardCharsets.UTF_8.encode(payload),
                            client,
                            user,
                            System.currentTimeMillis()));
            return findings.report(
                    report,
                    report.lines(),
                    report.rule() != null && report.missing().isEmpty());
        }

        private DevicesFile read(StackSettings settings) throws InputException, InvalidSettingsException {
            Path path = Optional.ofNullable(file)
                    .or(settings.devices()::file)
                    .orElseThrow(() -> new InputException("no devices file; give --file, or set devices.file"));
            try {
                return DevicesFile.parse(Files.readString(path), Settings.descriptorLimits(settings));
            } catch (IOException e) {
                throw InputException.unreadable(path, e);
            } catch (InvalidDocumentException e) {
                throw new InputException(path + ": " + e.getMessage());
            }
        }
    }
}
