package io.hereabouts.cli.run;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.damage.KafkaDirectory;
import io.hereabouts.cli.launcher.DataDirectoryLock;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.truncation.LossReporter;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "repair",
        description = {
            "Removes damaged records from the data of 'up'.",
            "Verifies every record of the embedded Kafka, lists the records that are damaged or missing, and gives up"
                    + " only these, so that 'up' starts again. Stop 'up' first, and use the same settings."
        },
        footer = {
            "# Only list the damage. The exit code is 1 if there is any.",
            "hereabouts repair --dry-run",
            "hereabouts repair --set data=/var/lib/hereabouts"
        })
public final class RepairCommand implements Callable<Integer> {

    @Option(names = "--dry-run", description = "list the lost records, but change nothing")
    private boolean isDryRun;

    @Mixin
    private SettingsOptions options;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        Path directory = EmbeddedKafka.directoryIn(settings.data()).toAbsolutePath();
        if (!Files.isDirectory(directory)) {
            throw new InputException(
                    directory + " does not exist; set 'data' to the data directory of 'up', or restore a backup");
        }
        TopicCatalogue topics = Settings.topics(settings);
        PrintWriter out = spec.commandLine().getOut();
        DataDirectoryLock lock = DataDirectoryLock.acquire(settings.data());
        try (lock) {
            spec.commandLine().getErr().println("verifying " + directory);
            KafkaDirectory inspected = KafkaDirectory.inspectAll(directory);
            List<String> losses = inspected.losses();
            if (losses.isEmpty()) {
                out.println("no record is damaged or missing");
                return 0;
            }
            losses.forEach(out::println);
            out.flush();
            if (isDryRun) {
                return 1;
            }
            if (!inspected.hasTopic(topics.logEnds())) {
                throw new InputException("the loss cannot be recorded, because there is no Kafka topic "
                        + topics.logEnds() + "; set topics.prefix as for 'up'");
            }
            inspected.repair();
            try (EmbeddedKafka kafka = EmbeddedKafka.launch(directory, 0);
                    LossReporter reporter = new LossReporter(KafkaConnection.to(kafka.bootstrapServers()), topics)) {
                reporter.report(inspected.lostOffsets());
            }
            KafkaDirectory.recordChecksums(directory);
            out.println("gave up these records and kept all others; see 'Damaged files' in the operations guide for the"
                    + " consequences");
            return 0;
        } catch (IOException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        }
    }
}
