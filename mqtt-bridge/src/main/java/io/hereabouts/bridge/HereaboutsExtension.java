package io.hereabouts.bridge;

import com.hivemq.extension.sdk.api.ExtensionMain;
import com.hivemq.extension.sdk.api.client.parameter.ServerInformation;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopOutput;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.hivemq.internal.HiveMqInternals;
import io.hereabouts.schemas.kafka.KafkaPing;
import io.hereabouts.schemas.kafka.TopicWait;
import io.hereabouts.schemas.ops.OpsEndpoint;
import io.hereabouts.schemas.ops.OutageLog;
import io.hereabouts.schemas.ops.ProcessHealth;
import io.hereabouts.schemas.ops.Started;
import io.hereabouts.schemas.registry.SchemaRegistry;
import io.hereabouts.schemas.settings.Settings;
import io.hereabouts.schemas.settings.StackSettings;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of the edge as a HiveMQ extension. HiveMQ calls it before it listens, and it returns when the edge is
 * ready, so no client is admitted before that. If the edge cannot start, HiveMQ must not start either: as a plain
 * broker it would acknowledge publications about entities and never deliver them. If this class threw an exception or
 * prevented the extension's start, HiveMQ would go on and disable the extension for good; an orderly exit would wait
 * for the extension, which waits for the exit. So the process is halted, also when the edge has lost its lease.
 */
public final class HereaboutsExtension implements ExtensionMain {

    private static final Logger LOG = LoggerFactory.getLogger(HereaboutsExtension.class);
    private static final String ALLOW_ALL = "hivemq-allow-all-extension";
    private static final String EDGE = "edge";
    /** Exit code after SIGTERM. */
    private static final int TERMINATED = 143;

    private final ProcessHealth health = new ProcessHealth(List.of(EDGE));
    private final Started started = new Started();

    @Override
    public void extensionStart(ExtensionStartInput input, ExtensionStartOutput output) {
        // An orderly exit would wait for this method, which may be waiting for Kafka. Until the edge has started, a
        // halt loses nothing.
        Thread immediately = new Thread(() -> Runtime.getRuntime().halt(TERMINATED));
        try {
            Runtime.getRuntime().addShutdownHook(immediately);
            start(input);
            Runtime.getRuntime().removeShutdownHook(immediately);
        } catch (Throwable e) {
            String why = String.valueOf(e.getMessage() == null ? e : e.getMessage());
            LOG.error("HiveMQ ends because Hereabouts cannot start: {}", why.replaceAll("\\R", "; "));
            LOG.debug("stack trace", e);
            Runtime.getRuntime().halt(1);
        }
    }

    private void start(ExtensionStartInput input) throws Exception {
        // before waiting for Kafka
        HiveMqInternals.requireSupportedVersion();
        Path file = input.getExtensionInformation()
                .getExtensionHomeFolder()
                .toPath()
                .resolve("conf")
                .resolve("hereabouts.properties");
        StackSettings settings = Settings.load(Optional.of(file).filter(Files::exists), Map.of(), System.getenv());
        ServerInformation hivemq = input.getServerInformation();
        HivemqConfig found = HivemqConfig.read(configFile(hivemq.getHomeFolder()), HereaboutsExtension::variable);
        Path data = hivemq.getDataFolder().toPath();
        EdgeConfig config = EdgeConfig.of(
                EdgeConfig.id(settings, data.resolve("hereabouts")),
                settings,
                Settings.kafka(settings),
                Optional.of(data).filter(directory -> found.persistsSessions()));
        check(found, config);
        if (input.getEnabledExtensions().containsKey(ALLOW_ALL)) {
            LOG.warn(
                    "{} is installed: it lets clients in even where Hereabouts is missing; remove it and set"
                            + " mqtt.allow-anonymous=true instead",
                    ALLOW_ALL);
        }
        OpsEndpoint opened = started.add(OpsEndpoint.open(Settings.opsAddress(settings), health));
        TopicWait.await(config.kafka(), config.topics(), settings.kafka().startTimeout(), problem -> {
            health.starting(EDGE, problem);
            LOG.warn("edge {} waits: {}", config.edge(), problem);
        });
        Edge entered = started.add(Edge.enter(config, settings.mqtt().allowAnonymous(), opened.metrics()));
        entered.serve(opened);
        health.watch(EDGE, entered);
        KafkaPing kafka = started.add(new KafkaPing(config.kafka(), "hereabouts-outages"));
        SchemaRegistry.serve(opened, config.topics(), kafka);
        started.add(new OutageLog(List.of(kafka.dependency()), health));
        var unused = entered.end().thenAccept(reason -> {
            LOG.error("HiveMQ ends: {}", reason);
            Runtime.getRuntime().halt(1);
        });
        LOG.info(
                "edge {} is ready, Kafka at {}, health and metrics at {}:{}, {}",
                config.edge(),
                config.kafka().bootstrapServers(),
                settings.http().host(),
                opened.port(),
                settings.mqtt().allowAnonymous()
                        ? "lets every client in (mqtt.allow-anonymous)"
                        : "lets in whom another extension lets in");
    }

    private static void check(HivemqConfig found, EdgeConfig config) {
        found.warnings(EdgeConfig.RECEIVE_MAXIMUM).forEach(LOG::warn);
        found.queueWarnings(config.queues().messages(), config.queues().discardsOldest())
                .forEach(LOG::warn);
    }

    private static Path configFile(File home) {
        String directory = variable("hivemq.config.folder");
        if (directory == null) {
            directory = variable("HIVEMQ_CONFIG_FOLDER");
        }
        return home.toPath().resolve(directory == null ? "conf" : directory).resolve("config.xml");
    }

    /** The value of a variable, looked up as HiveMQ does it for its configuration. */
    private static @Nullable String variable(String name) {
        String property = System.getProperty(name);
        return property == null ? System.getenv(name) : property;
    }

    @Override
    public void extensionStop(ExtensionStopInput input, ExtensionStopOutput output) {
        health.stopping();
        started.close();
    }
}
