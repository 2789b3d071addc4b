package io.hereabouts.console.operations;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.runtime.http.Paging.Page;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.security.Permission;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint {@code /api/routers}, which reports the partitions and the lag of each router. The data comes from the
 * routers' consumer group in Kafka. Thread-safe.
 */
public final class RoutersApi implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private record Router(String id, String host, int partitions, long lag) {

        Router plus(Router thread) {
            return new Router(id, host, partitions + thread.partitions, lag + thread.lag);
        }
    }

    private record Group(
            String state,
            long lag,
            long routed,
            List<Router> routers,
            @Nullable String next) {}

    private final ConsoleConfig config;
    private final Admin admin;

    public RoutersApi(ConsoleConfig config) {
        this.config = config;
        this.admin = Admin.create(KafkaPing.withShortTimeouts(config.kafka(), "hereabouts-console-routers"));
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/routers", Permission.ADMINISTER, request -> {
            try {
                return describe(
                        request.paging(),
                        config.topics()
                                .at(GenerationsTopic.read(config.kafka(), config.topics(), TIMEOUT)
                                        .published()));
            } catch (ExecutionException | TimeoutException e) {
                throw new HttpStatusException(503, "Kafka: " + e.getMessage());
            }
        });
    }

    private Group describe(Paging paging, TopicCatalogue topics) throws ExecutionException, InterruptedException {
        var committed = admin.listConsumerGroupOffsets(topics.routerGroup())
                .partitionsToOffsetAndMetadata()
                .get();
        var ends = admin.listOffsets(IntStream.range(0, topics.partitions())
                        .boxed()
                        .collect(Collectors.toMap(
                                each -> new TopicPartition(topics.publications(), each), each -> OffsetSpec.latest())))
                .all()
                .get();
        Map<TopicPartition, Long> lags = new HashMap<>();
        long routed = 0;
        for (var end : ends.entrySet()) {
            long offset = Optional.ofNullable(committed.get(end.getKey()))
                    .map(OffsetAndMetadata::offset)
                    .orElse(0L);
            lags.put(end.getKey(), Math.max(0, end.getValue().offset() - offset));
            routed += offset;
        }
        Optional<ConsumerGroupDescription> group = group(topics.routerGroup());
        Map<String, Router> routers = new TreeMap<>();
        for (MemberDescription thread :
                group.map(ConsumerGroupDescription::members).orElse(List.of())) {
            String id = thread.clientId().replaceFirst("-StreamThread-.*", "");
            List<Long> own = thread.assignment().topicPartitions().stream()
                    .flatMap(each -> Stream.ofNullable(lags.get(each)))
                    .toList();
            routers.merge(
                    id + thread.host(),
                    new Router(id, thread.host().replaceFirst(".*/", ""), own.size(), sum(own)),
                    Router::plus);
        }
        Page<Router> page =
                paging.page(routers.entrySet().stream(), Map.Entry::getKey, Map.Entry::getValue, Request.JSON);
        return new Group(
                group.map(found -> found.groupState().toString()).orElse("Empty"),
                sum(lags.values()),
                routed,
                page.items(),
                page.next());
    }

    /**
     * Describes the routers' consumer group. Returns empty if the group does not exist, as before the first router
     * starts.
     */
    private Optional<ConsumerGroupDescription> group(String id) throws ExecutionException, InterruptedException {
        try {
            return Optional.ofNullable(
                    admin.describeConsumerGroups(List.of(id)).all().get().get(id));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static long sum(Collection<Long> lags) {
        return lags.stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
