package io.hereabouts.cli.topics;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.expansion.LeaseHolder;
import io.hereabouts.cluster.expansion.PartitionExpansion;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The command {@code topics expand}, which moves a running system to more partitions with a {@link PartitionExpansion}.
 */
@Command(
        name = "expand",
        description = {
            "Moves a running system to more partitions.",
            "Edges, routers and resolvers keep running. No message is lost, and the messages of each"
                    + " entity keep their order. If the command is interrupted, run it again to resume."
        },
        footer = {"hereabouts topics expand --partitions 48 --dry-run", "hereabouts topics expand --partitions 48"})
final class TopicsExpandCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "new number of partitions of the Kafka topics publications and filters")
    private int partitions;

    @Option(names = "--dry-run", description = "print the steps, and change nothing")
    private boolean dryRun;

    @Option(
            names = "--abort",
            description = "roll back an expansion; possible until the publishers have switched to the new partitions")
    private boolean abort;

    @Option(
            names = "--without",
            paramLabel = "EDGE",
            description = "do not wait for this edge, because it will never start again; repeatable")
    private Set<String> without = Set.of();

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            defaultValue = "600",
            description = "time limit for each step; default: ${DEFAULT-VALUE}")
    private int timeout;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        if (abort == (partitions != 0)) {
            throw new ParameterException(spec.commandLine(), "expected either --partitions or --abort");
        }
        if ((!abort && partitions < 1) || timeout < 1) {
            throw new ParameterException(spec.commandLine(), "expected --partitions and --timeout of at least 1");
        }
        StackSettings settings = options.load();
        Wiring wiring = Wiring.of(settings)
                .with(dryRun ? WorldAccess.topics(settings) : WorldAccess.topicsForWriting(settings));
        PrintWriter out = spec.commandLine().getOut();
        try (PartitionExpansion expansion = wiring.expansion(without, Duration.ofSeconds(timeout), line -> {
            out.println(line);
            out.flush();
        })) {
            if (dryRun) {
                explain(expansion, wiring.topics(), out);
            } else if (abort) {
                expansion.abort();
            } else {
                expansion.to(partitions);
            }
            return 0;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        } catch (TimeoutException e) {
            throw new FailedException(e.getMessage() + "; run the same command again to resume");
        }
    }

    private void explain(PartitionExpansion expansion, TopicCatalogue topics, PrintWriter out) throws Exception {
        Generations now = expansion.now();
        out.println("now: " + now.current()
                + now.next()
                        .map(next -> ", expanding to " + next
                                + (now.switching() ? ", which already receives the publications" : ""))
                        .orElse(""));
        List<LeaseHolder> edges = expansion.edges();
        out.println("would wait for: " + (edges.isEmpty() ? "no edge" : LeaseHolder.describe(edges)));
        if (abort) {
            out.println("would remove "
                    + now.next().map(Generation::toString).orElse("any leftovers of an earlier expansion"));
            return;
        }
        Generation next = now.next().orElse(now.following(partitions));
        out.println("would run those of these steps that are not done yet:");
        out.println("  1. create " + topics.at(next).publications() + " and "
                + topics.at(next).filters() + ", and let the resolvers populate the filters");
        out.println("  2. switch publishers to " + next + ", once all interests of all edges are active in it");
        out.println("  3. switch routers once " + now.current() + " is fully routed");
        out.println("  4. copy the state of the trackers once they have finished it");
        out.println("  5. delete its Kafka topics, except its publications, which stay for their retention");
    }
}
