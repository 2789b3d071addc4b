package io.hereabouts.cli.admin;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.edgeapi.admin.RuleReport;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.DeviceRules;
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

@Command(
        name = "devices",
        description = "Tests the rules for devices without user properties.",
        subcommands = DevicesCommand.Try.class,
        footer = "hereabouts devices try -f devices.yaml gps/7 '{\"lon\": 13.4, \"lat\": 52.5}'")
public final class DevicesCommand {

    @Command(
            name = "try",
            description = {
                "Applies the devices file to one message.",
                "Prints the rule that matches, and the entity and location that the rule extracts. No edge"
                        + " has to be running. See docs/guides/devices.md.",
                "The exit code is 0 if a rule matches and finds all its values, and 1 otherwise."
            },
            footer = "hereabouts devices try -f devices.yaml gps/7 '{\"lon\": 13.4, \"lat\": 52.5}'")
    static final class Try implements Callable<Integer> {

        @Parameters(index = "0", paramLabel = "TOPIC", description = "topic name of the message")
        private String topic = "";

        @Parameters(
                index = "1",
                paramLabel = "PAYLOAD",
                arity = "0..1",
                description = "payload of the message; default: empty")
        private String payload = "";

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "the devices file; default: the setting devices.file")
        private @Nullable Path file;

        @Option(
                names = {"-i", "--id"},
                paramLabel = "ID",
                description = "client id of the publisher, for rules that use {clientid}")
        private String client = "";

        @Option(
                names = {"-u", "--username"},
                paramLabel = "USER",
                description = "user name of the publisher, for rules that use {username}")
        private String user = "";

        @Mixin
        private SettingsOptions options;

        @Mixin
        private Findings findings;

        @Override
        public Integer call() throws InputException, InvalidSettingsException {
            TopicName name = InputException.checked("", () -> TopicName.parse(topic));
            RuleReport report = read(options.load())
                    .report(new DeviceMessage(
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

        private DeviceRules read(StackSettings settings) throws InputException, InvalidSettingsException {
            Path path = Optional.ofNullable(file)
                    .or(settings.devices()::file)
                    .orElseThrow(() -> new InputException("no devices file; give --file, or set devices.file"));
            try {
                return RuleSet.parse(Files.readString(path), Settings.descriptorLimits(settings))
                        .devices();
            } catch (IOException e) {
                throw InputException.unreadable(path, e);
            } catch (InvalidDocumentException e) {
                throw new InputException(path + ": " + e.getMessage());
            }
        }
    }
}
