package io.hereabouts.tracker.store;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.streams.KafkaStreams;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts the open transactions of the stream threads that are no longer members of a Kafka Streams application's
 * consumer group. The transaction of a killed tracker would otherwise block all readers of committed records, and the
 * successor's offsets, for the 10 to 20 s until Kafka aborts it.
 *
 * <p>A former member cannot commit its offsets anyway, and its successor repeats the work. Kafka cannot fence a
 * producer on condition, so a thread that joins again between the check and the fencing is fenced too. That thread then
 * joins once more, and continues from its last commit.
 *
 * <p>The listener sends requests only from the beginning of a rebalance until the tasks are restored. If Kafka refuses
 * them, the transactions just time out. Thread-safe.
 */
public final class AbandonedTransactions implements KafkaStreams.StateListener {

    private static final Logger LOG = LoggerFactory.getLogger(AbandonedTransactions.class);

    /** Kafka Streams does not report a rebalance that begins while it is restoring tasks, so the check is repeated. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Is short, so that no producer is fenced long after its membership was checked. */
    private static final int TIMEOUT_MILLIS = 3_000;

    private static final String PROCESS_ID = "-\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}";

    private final KafkaConnection kafka;
    private final String application;
    private final Pattern transactionalIds;
    private final Pattern clientIds;
    private final Semaphore rebalances = new Semaphore(0);
    private final Thread thread;
    private volatile boolean isRebalancing;

    /** Creates the listener for one instance of {@link KafkaStreams}, with which its thread starts and ends. */
    public AbandonedTransactions(KafkaConnection kafka, String application) {
        this.kafka = kafka;
        this.application = application;
        String process = Pattern.quote(application) + PROCESS_ID;
        this.transactionalIds = Pattern.compile(process + "-\\d+");
        this.clientIds = Pattern.compile("(" + process + ")-StreamThread(-\\d+)-consumer");
        this.thread = DaemonThreads.named("hereabouts-tracker-fencing").newThread(this::run);
    }

    @Override
    public void onChange(KafkaStreams.State next, KafkaStreams.State previous) {
        isRebalancing = next == KafkaStreams.State.REBALANCING;
        if (isRebalancing) {
            rebalances.release();
            if (previous == KafkaStreams.State.CREATED) {
                thread.start();
            }
        } else if (next.hasStartedOrFinishedShuttingDown()) {
            thread.interrupt();
        }
    }

    private void run() {
        try {
            while (true) {
                rebalances.acquire();
                abortDuringRebalance();
            }
        } catch (InterruptedException e) {
            LOG.trace("The application {} has stopped", application);
        }
    }

    private void abortDuringRebalance() throws InterruptedException {
        Map<String, Object> settings = kafka.base("hereabouts-tracker-fencing");
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        try (Admin admin = Admin.create(settings)) {
            boolean isDue = true;
            while (isDue) {
                boolean mustRetry = false;
                try {
                    abort(admin);
                } catch (ExecutionException e) {
                    LOG.debug("Cannot abort the abandoned transactions of {}", application, e);
                    mustRetry = e.getCause() instanceof RetriableException;
                }
                isDue = rebalances.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS) || isRebalancing || mustRetry;
            }
        } catch (KafkaException e) {
            LOG.debug("Cannot look for abandoned transactions of {}", application, e);
        }
    }

    /** Checks once, and returns when the abandoned transactions are aborted. */
    void abort(Admin admin) throws ExecutionException, InterruptedException {
        // The transactions are listed first, because a new member could otherwise begin one after the group was read.
        var ongoing = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
        List<String> open = admin.listTransactions(ongoing).all().get().stream()
                .map(TransactionListing::transactionalId)
                .filter(transactionalIds.asMatchPredicate())
                .toList();
        if (open.isEmpty()) {
            return;
        }
        var group = admin.describeConsumerGroups(List.of(application)).all().get();
        List<String> abandoned = withoutMember(
                open,
                group.values().stream().flatMap(each -> each.members().stream()).toList());
        if (!abandoned.isEmpty()) {
            admin.fenceProducers(abandoned).all().get();
            LOG.info("Aborted the transactions of {}, which have left the consumer group", abandoned);
        }
    }

    /** Returns the transactional ids that belong to no member, or none if the id of any member is uncertain. */
    List<String> withoutMember(List<String> ids, Collection<MemberDescription> members) {
        List<String> abandoned = new ArrayList<>(ids);
        for (MemberDescription member : members) {
            Matcher client = clientIds.matcher(member.clientId());
            // Kafka can report a static member with the client id of the process that it has replaced.
            if (!client.matches() || member.groupInstanceId().isPresent()) {
                return List.of();
            }
            abandoned.remove(client.group(1) + client.group(2));
        }
        return members.isEmpty() ? List.of() : abandoned;
    }
}
