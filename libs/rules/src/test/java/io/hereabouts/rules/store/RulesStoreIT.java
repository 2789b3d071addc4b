package io.hereabouts.rules.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RulesStoreIT {

    private final Started started = new Started();
    private final TestKafka shared = started.add(TestKafka.shared());
    private final KafkaConnection kafka = new KafkaConnection(shared.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    private final TopicCatalogue topics = new TopicCatalogue(shared.prefix(), 1, (short) 1, Duration.ofDays(1));
    private final RulesStore store = started.add(new RulesStore(kafka, topics));

    @BeforeEach
    void createTopic() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed().stream()
                    .filter(topic -> topic.name().equals(topics.rules()))
                    .toList());
        }
    }

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldStoreExactlyOneOfSeveralChangesToTheSameVersion() throws Exception {
        RulesFollower follower = follow();
        RulesVersion base = store.set("{}", "ann");
        ExecutorService threads = Executors.newCachedThreadPool();
        started.add(threads::shutdownNow);

        List<Future<Optional<RulesVersion>>> results = threads.invokeAll(Stream.of("bob", "cat", "dan", "eve")
                .<Callable<Optional<RulesVersion>>>map(user -> {
                    RulesStore own = started.add(new RulesStore(kafka, topics));
                    return () -> own.compareAndSet(base, silence(user), user);
                })
                .toList());

        RulesVersion winner = store.newest();
        assertThat(results).map(Future::get).filteredOn(Optional::isPresent).containsExactly(Optional.of(winner));
        assertThat(winner.text()).isEqualTo(silence(winner.user()));
        assertThat(store.set(winner.text(), "ann")).isEqualTo(winner);
        assertThat(store.versions()).containsExactly(winner, base);
        await().until(() -> follower.current().version().equals(winner));
    }

    @Test
    void shouldPassOnWhenEachWebhookWasAddedUntilItIsRemoved() {
        RulesVersion first = store.set("webhooks: {kept: {url: a}, renewed: {url: a}}", "");
        store.set("webhooks: {kept: {url: b}}", "");
        store.set("webhooks: {", "");
        await().until(() -> System.currentTimeMillis() > first.storedAt());

        RulesVersion last = store.set("webhooks: {kept: {url: c}, renewed: {url: a}}", "");

        assertThat(last.webhooks()).isEqualTo(Map.of("kept", first.storedAt(), "renewed", last.storedAt()));
    }

    @Test
    void shouldLetAFileRemoveOnlyTheRulesThatItHasStoredAndNoMessages(@TempDir Path directory) throws Exception {
        Path path = Files.writeString(directory.resolve("rules.yaml"), silence("b"));
        RulesFile file = new RulesFile(path, Duration.ofHours(1), DescriptorLimits.DEFAULT);
        RulesVersion ofAnn = store.set(silence("a"), "ann");

        assertThatThrownBy(() -> file.copyTo(kafka, topics, outcome -> {}).close())
                .hasMessageContaining("would remove the stored rules silence.a");
        assertThat(store.newest()).isEqualTo(ofAnn);

        for (String text : List.of(silence("a"), silence("b"), "history: {all: {keep: 90d}}")) {
            Files.writeString(path, text);
            file.copyTo(kafka, topics, outcome -> {}).close();
            assertThat(store.newest().text()).isEqualTo(text);
        }

        Files.writeString(path, "history: {all: {keep: 9d}}");
        assertThatThrownBy(() -> file.copyTo(kafka, topics, outcome -> {}).close())
                .hasMessageContaining("older than 9 days");
    }

    @Test
    void shouldKeepTheTimeOfARuleUntilItIsRemoved() {
        RulesVersion first = store.set("silence: {a: {after: 5}, b: {after: 5}}", "");
        store.set("silence: {a: {after: 6}}", "");
        store.set("{ malformed", "");
        RulesVersion last = store.set("silence: {a: {after: 7}, b: {after: 5}}", "");

        assertThat(last.rules()).isEqualTo(Map.of("silence.a", first.storedAt(), "silence.b", last.storedAt()));
        assertThat(follow().current().times().latest()).isEqualTo(last.storedAt());
    }

    @Test
    void shouldReadOnlyNewVersionsUnlessTheTopicWasRecreated() throws Exception {
        RulesVersion first = store.set(silence("a"), "");
        store.set(silence("b"), "");
        assertThat(store.versions()).last().isSameAs(first);

        recreateTopic();
        RulesStore other = started.add(new RulesStore(kafka, topics));
        Stream.of("c", "d", "e").forEach(name -> other.set(silence(name), ""));

        assertThat(store.versions()).isEqualTo(other.versions());
    }

    @Test
    @Tag("slow")
    void shouldKeepTheRulesInUseAndFollowARecreatedTopic() throws Exception {
        Stream.of("a", "b", "c").forEach(name -> store.set(silence(name), ""));
        RulesFollower follower = follow();

        recreateTopic();

        assertThat(store.newest()).isEqualTo(RulesVersion.NONE);
        assertThat(follower.current().version().text()).isEqualTo(silence("c"));
        RulesVersion first = store.set(silence("d"), "");
        await().atMost(Duration.ofMinutes(1))
                .until(() -> follower.current().version().equals(first));
    }

    private void recreateTopic() throws Exception {
        try (Admin admin = Admin.create(kafka.base("test"))) {
            admin.deleteTopics(List.of(topics.rules())).all().get();
            await().until(() -> !admin.listTopics().names().get().contains(topics.rules()));
        }
        createTopic();
    }

    private RulesFollower follow() {
        return started.add(new RulesFollower(kafka, "test", topics, DescriptorLimits.DEFAULT, outcome -> {}));
    }

    private static String silence(String name) {
        return "silence: {" + name + ": {after: 5}}";
    }
}
