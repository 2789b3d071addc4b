package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;

/** A stack in this process, which a benchmark uses as if it were an external system. */
final class RunningStack implements AutoCloseable {

    private final StackSettings settings;
    private final EmbeddedStack stack;

    RunningStack(Path directory) throws Exception {
        this.settings = Settings.load(
                Optional.empty(), Map.of("data", directory.toString(), "kafka.port", "0", "mqtt.port", "0"), Map.of());
        this.stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry());
    }

    /** Returns the command-line options that point a benchmark to this stack. */
    String[] options() {
        return new String[] {"--kafka", stack.kafkaServers(), "--mqtt", mqttAddress()};
    }

    String mqttAddress() {
        return "127.0.0.1:" + mqttPort();
    }

    int mqttPort() {
        return stack.mqttPort();
    }

    List<String> entities() throws Exception {
        List<String> ids = new ArrayList<>();
        try (WorldSource world = WorldSource.open(settings, stack.wiring(), Duration.ofSeconds(30))) {
            world.world().scan(entity -> ids.add(entity.id().value()));
        }
        return ids;
    }

    Set<String> topics() throws Exception {
        try (Admin admin = Admin.create(stack.wiring().kafka().base("topics"))) {
            return admin.listTopics().names().get();
        }
    }

    @Override
    public void close() {
        stack.close();
    }
}
