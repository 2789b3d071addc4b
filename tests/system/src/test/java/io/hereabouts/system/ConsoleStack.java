package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.OpsAddress;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.security.HttpAuthenticator;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * A stack for browser tests, with a tracker, a console, a proxy that disturbs the console's answers, and a server of
 * another origin that the console allows. The world has a zone, a road through it, one sensor near the road and one far
 * from it. All users have the password {@code secret}.
 */
final class ConsoleStack extends Cluster {

    static final String MARKUP = "<img src=x onerror=alert(1)>";

    private static final Duration TIMEOUT = Duration.ofSeconds(45);
    private static final String SECURITY = """
            users:
              admin: {password: '%1$s', roles: [admin]}
              guest: {password: '%1$s', roles: [guest]}
              viewer: {password: '%1$s', roles: [viewer]}
            roles:
              admin:
                permissions: [read-world, write-world, read-state, read-history, administer]
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#', geofences: true}]
              guest:
                subscribe: [{topics: 'public/#'}]
              viewer:
                permissions: [read-state, read-history]
            """;

    final String otherOrigin;
    final URI url;
    final int mqttPort;
    final ApiClient api;
    final ApiFaults faults;

    ConsoleStack(Path directory) throws Exception {
        this(directory, SECURITY);
    }

    /** Starts a stack with another security file, in which {@code %1$s} stands for the password's hash. */
    ConsoleStack(Path directory, String security) throws Exception {
        super(directory, 2);
        try {
            OpsEndpoint otherServer = add(OpsEndpoint.open(new OpsAddress("127.0.0.1", 0), EmbeddedStack.health()));
            otherOrigin = "http://127.0.0.1:" + otherServer.port();
            List<PhysicalEntity> world = List.of(
                    entity("zone/1", "zone", "POLYGON ((-0.01 -0.01, 0.01 -0.01, 0.01 0.01, -0.01 0.01, -0.01 -0.01))"),
                    entity("road/1", "road/major", "LINESTRING (-0.025 -0.005, 0.025 -0.005)"),
                    entity("sensor/near", "sensor", "POINT (0.015 -0.0043)"),
                    entity("sensor/far", "sensor", "POINT (0.015 0.005)"),
                    entity(MARKUP, "sign", "POINT (0.015 0.015)"));
            FullStack stack = startFullStack(world, secure(security), "console.allowed-origins=" + otherOrigin);
            url = stack.console().url();
            mqttPort = stack.mqttPort();
            api = new ApiClient(url, "Authorization", HttpAuthenticator.basic("admin", "secret"));
            faults = add(new ApiFaults(url));
        } catch (Exception e) {
            close();
            throw e;
        }
    }

    /** Deletes the latest state of all entities, because the page shows every entity that has one. */
    void forgetEntities() throws Exception {
        api.expect(200, "POST", "state/forget", "{'prefix': ''}");
        await().pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(api.expect(200, "GET", "state", "").path("features"))
                                .isEmpty());
    }

    /** The console stays connected for a minute after it has published. */
    @Override
    protected boolean hasLastingClients() {
        return true;
    }

    private static PhysicalEntity entity(String id, String category, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(category))),
                new EntityProperties(Map.of("note", "note " + MARKUP)));
    }
}
