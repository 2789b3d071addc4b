package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.edgeapi.security.Audit;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests the sessions of an edge with authentication across a restart of the edge. */
@Tag("slow")
class SecuredRestartIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @TempDir
    static Path directory;

    private static SecuredStack secured;

    private final ListAppender<ILoggingEvent> audit = new ListAppender<>();

    @BeforeAll
    static void open() {
        secured = new SecuredStack(directory);
    }

    @AfterAll
    static void close() {
        secured.close();
    }

    @BeforeEach
    void begin() {
        secured.replace(secured.text());
        audit.start();
        ((Logger) LoggerFactory.getLogger(Audit.LOGGER)).addAppender(audit);
    }

    @AfterEach
    void end() {
        ((Logger) LoggerFactory.getLogger(Audit.LOGGER)).detachAppender(audit);
    }

    /** Starts an edge, creates an offline session of the user alice with one queued message, and stops the edge. */
    private static void leaveSession(String name, String clientId) {
        Edge edge = secured.another(name);
        MqttTestClient client = secured.client(edge, clientId, "alice");
        assertThat(isResumed(client)).isFalse();

        client.blocking().subscribeWith().topicFilter("chat/bob").qos(QOS_1).send();
        client.disconnect();
        publishChat(edge, "waits");

        edge.close();
    }

    private static void publishChat(Edge edge, String text) {
        MqttTestClient bob = secured.client(edge, "speaker", "bob");
        bob.connect();
        bob.blocking()
                .publishWith()
                .topic("chat/bob")
                .qos(QOS_1)
                .payload(text.getBytes(StandardCharsets.UTF_8))
                .send();
        bob.disconnect();
    }

    private static boolean isResumed(MqttTestClient client) {
        return client.resumeSession(600);
    }

    private static void assertGets(MqttTestClient client, String text) throws InterruptedException {
        assertThat(client.received().poll(10, TimeUnit.SECONDS))
                .isNotNull()
                .extracting(MqttPackets::payload)
                .isEqualTo(text);
    }

    /**
     * Connects the client and asserts that it gets a new session, without subscriptions or queued messages.
     *
     * @param lost the expected values of {@code messages-lost} in the first message of the new session
     */
    private static void assertNewSession(Edge edge, MqttTestClient client, String... lost) throws InterruptedException {
        assertThat(isResumed(client)).isFalse();
        publishChat(edge, "to nobody");
        client.blocking().subscribeWith().topicFilter("chat/+").qos(QOS_1).send();
        publishChat(edge, "to those who subscribed anew");
        Mqtt5Publish first = client.received().poll(10, TimeUnit.SECONDS);
        assertThat(first).isNotNull().extracting(MqttPackets::payload).isEqualTo("to those who subscribed anew");
        assertThat(MqttPackets.propertyValues(first, "messages-lost")).containsExactly(lost);
        client.endSession();
    }

    private void assertLogged(String client, String cause) {
        Awaitility.await().untilAsserted(() -> assertThat(List.copyOf(audit.list))
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(
                        line -> line.matches("ended the session of client \"" + client + "\" and discarded " + cause)));
    }

    @Test
    void shouldResumeForTheSameUserWithTheSameAclAndRefuseOthers() throws Exception {
        leaveSession("same", "same-1");
        secured.replace("# the same permissions\n" + secured.text());

        Edge second = secured.another("same");
        assertThat(secured.client(second, "same-1", "bob").tryConnect()).isEqualTo(0x87);
        assertThat(secured.refused("connect", "takeover")).isEqualTo(1);
        MqttTestClient again = secured.client(second, "same-1", "alice");
        assertThat(isResumed(again)).isTrue();
        assertGets(again, "waits");
        publishChat(second, "goes on");
        assertGets(again, "goes on");
        again.disconnect();
        second.close();

        Edge third = secured.another("same");
        MqttTestClient later = secured.client(third, "same-1", "alice");
        assertThat(isResumed(later)).as("after a second restart").isTrue();
        later.endSession();
    }

    @Test
    void shouldKeepANeighborhoodThatTheAclGrants() throws Exception {
        Edge first = secured.another("near");
        MqttTestClient watcher = secured.client(first, "near-1", "watcher");
        assertThat(isResumed(watcher)).isFalse();
        watcher.blocking()
                .subscribeWith()
                .topicFilter("traffic/#")
                .qos(QOS_1)
                .userProperties(MqttPackets.userProperties("neighborhood", SecuredStack.ZONE))
                .send();
        watcher.disconnect();
        first.close();

        Edge second = secured.another("near");
        MqttTestClient again = secured.client(second, "near-1", "watcher");
        assertThat(isResumed(again)).isTrue();
        MqttTestClient root = secured.client(second, "speaker", "root");
        root.connect();
        root.blocking()
                .publishWith()
                .topic("traffic/x")
                .qos(QOS_1)
                .userProperties(MqttPackets.userProperties("entity", "road/7"))
                .payload("in the zone".getBytes(StandardCharsets.UTF_8))
                .send();
        assertGets(again, "in the zone");
        root.disconnect();
        again.endSession();
    }

    @Test
    void shouldEndTheSessionOfAUserWhoseAclHasChanged() throws Exception {
        leaveSession("other", "other-1");
        secured.replace(secured.text().replace("- {topics: 'chat/${username}'}", "- {topics: 'chat/#'}"));

        Edge second = secured.another("other");
        assertNewSession(second, secured.client(second, "other-1", "alice"), "1");
        assertLogged("other-1", "(at least )?1 queued message: the client's ACL has changed");
    }

    @Test
    void shouldEndTheSessionWhereAnotherUserMayTakeIt() throws Exception {
        secured.replace(secured.text() + "takeover: anyone\n");
        leaveSession("anyone", "anyone-1");

        Edge second = secured.another("anyone");
        assertNewSession(second, secured.client(second, "anyone-1", "bob"));
        assertLogged("anyone-1", "(at least )?1 queued message: another user has the client id now");
    }

    @Test
    void shouldEndTheSessionThatWasUsedWithoutAuthorizationMeanwhile() throws Exception {
        leaveSession("open", "open-1");
        Edge open = secured.stack.edge("open", b -> b);

        MqttTestClient anybody = MqttTestClient.create(open.port(), "open-1");
        assertThat(isResumed(anybody)).as("it is a user's").isFalse();
        assertLogged("open-1", ".*: the session began with a security file, and this edge has none");
        anybody.blocking().subscribeWith().topicFilter("traffic/#").qos(QOS_1).send();
        anybody.disconnect();
        MqttTestClient speaker = MqttTestClient.create(open.port(), "speaker-open");
        speaker.connect();
        speaker.blocking().publishWith().topic("traffic/x").qos(QOS_1).send();
        speaker.disconnect();
        open.close();

        Edge second = secured.another("open");
        assertNewSession(second, secured.client(second, "open-1", "alice"), "1");
        assertLogged("open-1", "(at least )?1 queued message: the session began without a security file");
    }

    @Test
    void shouldLogTheEndOfAConnectedSessionWhoseAclHasChanged() {
        Edge edge = secured.another("online");
        assertThat(isResumed(secured.client(edge, "online-1", "alice"))).isFalse();

        secured.replace(secured.text().replace("- {topics: 'chat/${username}'}", "- {topics: 'chat/#'}"));

        assertLogged("online-1", "0 queued messages: the security file no longer gives the client the same grants");
    }
}
