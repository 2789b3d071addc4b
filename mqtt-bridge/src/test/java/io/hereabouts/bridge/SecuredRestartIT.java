package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.security.Audit;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests who may resume a stored session after a restart of the edge, or after a change of the security file. */
class SecuredRestartIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @TempDir
    Path directory;

    @AutoClose
    private SecuredStack secured;

    private final CapturedLog audit = new CapturedLog(Audit.LOGGER);

    @BeforeEach
    void open() {
        secured = new SecuredStack(directory);
    }

    @AfterEach
    void stopCapturing() {
        audit.close();
    }

    /** Creates an offline session with one queued message. Its topic filter is {@code own/} and the client id. */
    private void leaveSession(Edge edge, String clientId, String user) {
        try (MqttTestClient client = secured.client(edge, clientId, user).startSession(600)) {
            client.subscribe("own/" + clientId, QOS_1);
        }
        publish(edge, "own/" + clientId, "waits");
    }

    /** Publishes a message, and waits until the edge has read its delivery. */
    private void publish(Edge edge, String topic, String text, String... properties) {
        try (MqttTestClient root = secured.client(edge, "speaker", "root").connect()) {
            root.subscribe(topic, QOS_1);
            root.publish(topic, QOS_1, text, properties);
            await().until(() -> root.payloads().contains(text));
        }
    }

    /** Connects a client and asserts that it gets a new session, without subscriptions or queued messages. */
    private void assertNewSession(Edge edge, String clientId, String user) {
        MqttTestClient client = secured.client(edge, clientId, user);
        assertThat(client.resumeSession(600)).isFalse();
        publish(edge, "own/" + clientId, "to nobody");
        client.subscribe("own/" + clientId, QOS_1);
        publish(edge, "own/" + clientId, "new");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("new"));
        assertThat(MqttPackets.propertyValues(client.received().element(), "messages-lost"))
                .isEmpty();
        client.endSession();
    }

    private void assertLogged(String client, String cause) {
        String expected = ".* ended the session of client \"" + client + "\" and discarded " + cause;
        await().untilAsserted(() -> assertThat(audit.lines()).anyMatch(line -> line.matches(expected)));
    }

    @Test
    void shouldResumeOnlyForTheSameUser() {
        try (Edge first = secured.another("restarted")) {
            leaveSession(first, "same", "alice");
            leaveSession(first, "changed", "bob");
            secured.client(first, "near", "watcher")
                    .startSession(600)
                    .subscribe("traffic/#", QOS_1, "neighborhood", SecuredStack.ZONE);
        }
        secured.apply(withAnotherRoleFor("bob"));

        try (Edge second = secured.another("restarted")) {
            assertThat(secured.client(second, "same", "bob").tryConnect()).isEqualTo(0x87);
            MqttTestClient same = secured.client(second, "same", "alice");
            assertThat(same.resumeSession(600)).isTrue();
            publish(second, "own/same", "goes on");
            await().untilAsserted(() -> assertThat(same.payloads()).containsExactlyInAnyOrder("waits", "goes on"));

            MqttTestClient near = secured.client(second, "near", "watcher");
            assertThat(near.resumeSession(0)).isTrue();
            publish(second, "traffic/x", "in the zone", "entity", "road/7");
            await().untilAsserted(() -> assertThat(near.payloads()).containsExactly("in the zone"));

            MqttTestClient changed = secured.client(second, "changed", "bob");
            assertThat(changed.resumeSession(0))
                    .as("with wider grants and a new password hash")
                    .isTrue();
            await().untilAsserted(() -> assertThat(changed.payloads()).containsExactly("waits"));
        }

        try (Edge third = secured.another("restarted");
                MqttTestClient later = secured.client(third, "same", "alice")) {
            assertThat(later.resumeSession(0)).as("after a second restart").isTrue();
        }
    }

    private String withAnotherRoleFor(String user) {
        return secured.text().replaceFirst("(  " + user + ":.*driver)", "$1, watcher");
    }

    @Test
    void shouldEndTheSessionWhereAnotherUserMayTakeIt() {
        secured.apply(secured.text() + "takeover: anyone\n");
        leaveSession(secured.edge, "anyone", "alice");

        assertNewSession(secured.edge, "anyone", "bob");

        assertLogged("anyone", "1 queued message: another user has the client id now");
    }

    @Test
    void shouldKeepASessionAndItsUserWhileTheSecurityFileIsRemoved() {
        try (Edge first = secured.another("restarted")) {
            leaveSession(first, "van", "alice");
            leaveSession(first, "bus", "alice");
        }

        try (Edge open = secured.edge("restarted")) {
            for (String id : List.of("van", "bus")) {
                try (MqttTestClient client = MqttTestClient.create(open.port(), id)) {
                    assertThat(client.resumeSession(600)).isTrue();
                    await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("waits"));
                    client.subscribe("traffic/#", QOS_1);
                }
            }
            publish(open, "traffic/x", "not for alice");
            publish(open, "own/van", "between");
            publish(open, "own/bus", "not for bob");
        }

        try (Edge third = secured.another("restarted")) {
            MqttTestClient van = secured.client(third, "van", "alice");
            assertThat(van.resumeSession(0)).isTrue();
            await().untilAsserted(() -> assertThat(van.payloads()).contains("between"));
            assertThat(van.payloads()).doesNotContain("not for alice");
            assertNewSession(third, "bus", "bob");
        }
    }

    @Test
    void shouldGiveASessionToItsFirstLoginWhenASecurityFileIsAdded() {
        try (Edge open = secured.edge("restarted")) {
            try (MqttTestClient van = MqttTestClient.create(open.port(), "van").startSession(600)) {
                van.subscribe("own/van", QOS_1);
                van.subscribe("traffic/#", QOS_1);
            }
            publish(open, "traffic/x", "not for alice");
            publish(open, "own/van", "before");
        }

        try (Edge second = secured.another("restarted")) {
            publish(second, "traffic/x", "not for alice either");
            publish(second, "own/van", "between");
            MqttTestClient van = secured.client(second, "van", "alice");
            assertThat(van.resumeSession(600)).isTrue();
            publish(second, "traffic/x", "still not for alice");
            publish(second, "own/van", "after");

            await().untilAsserted(() -> assertThat(van.payloads()).containsExactly("before", "between", "after"));
            await().untilAsserted(() -> assertThat(audit.lines()).anyMatch(line -> line.contains("traffic/#")));
            van.disconnect();
            assertThat(secured.client(second, "van", "bob").tryConnect()).isEqualTo(0x87);
            publish(second, "own/van", "waits");
        }

        try (Edge third = secured.another("restarted")) {
            assertThat(secured.client(third, "van", "bob").tryConnect()).isEqualTo(0x87);
            MqttTestClient van = secured.client(third, "van", "alice");
            assertThat(van.resumeSession(0)).isTrue();
            await().untilAsserted(() -> assertThat(van.payloads()).contains("waits"));
        }
    }

    @Test
    void shouldAuthorizeTheNeighborhoodsOfASessionThatComesFromAnEdgeWithoutASecurityFile() {
        try (Edge open = secured.edge("open")) {
            try (MqttTestClient near =
                    MqttTestClient.create(open.port(), "near").startSession(600)) {
                near.subscribe("traffic/#", QOS_1, "neighborhood", SecuredStack.ZONE);
                near.subscribe("traffic/#", QOS_1);
            }
            publish(open, "traffic/x", "elsewhere", "entity", "road/1");
            publish(open, "traffic/x", "in the zone", "entity", "road/7");

            MqttTestClient near = secured.client(secured.edge, "near", "watcher");

            assertThat(near.resumeSession(0)).isTrue();
            await().untilAsserted(() -> assertThat(near.payloads()).containsExactly("in the zone"));
        }
    }

    @Test
    void shouldNotAuthorizeEarlierMessagesByANeighborhoodThatTakesTheirName() {
        String forbidden = EdgeStack.descriptor("zone/18");
        secured.pipeline.define(EdgeStack.neighborhood(forbidden), "road/1");
        try (Edge open = secured.edge("open");
                MqttTestClient near = MqttTestClient.builder(secured.edge.port(), "near")
                        .credentials("watcher", "secret")
                        .manualAcknowledgement()
                        .build()) {
            try (MqttTestClient before =
                    MqttTestClient.create(open.port(), "near").startSession(600)) {
                before.subscribe("chat/a", QOS_1);
                before.subscribe("traffic/#", QOS_1, "neighborhood", forbidden, "neighborhood-id", "mine");
            }
            publish(open, "chat/a", "first");
            publish(open, "traffic/x", "elsewhere", "entity", "road/1");

            // The first message holds back the second one until it is acknowledged.
            near.blocking()
                    .connectWith()
                    .cleanStart(false)
                    .restrictions()
                    .receiveMaximum(1)
                    .applyRestrictions()
                    .send();
            near.subscribe("traffic/#", QOS_1, "neighborhood", SecuredStack.ZONE, "neighborhood-id", "mine");
            publish(secured.edge, "traffic/x", "in the zone", "entity", "road/7");
            await().until(() -> !near.received().isEmpty());
            near.received().element().acknowledge();

            await().untilAsserted(() -> assertThat(near.payloads()).containsExactly("first", "in the zone"));
        }
    }
}
