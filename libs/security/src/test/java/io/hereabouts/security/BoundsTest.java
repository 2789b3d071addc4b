package io.hereabouts.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that a client that floods the edge with logins cannot exhaust authentication or the audit log. */
class BoundsTest {

    @Test
    void shouldLeaveCapacityForOthersWhenOneAddressAsksTooOften() {
        CountDownLatch held = new CountDownLatch(1);
        AtomicInteger done = new AtomicInteger();
        try (AuthenticationExecutor checks = new AuthenticationExecutor()) {
            Runnable check = () -> {
                try {
                    held.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
                done.incrementAndGet();
            };
            for (int i = 0; i < AuthenticationExecutor.MAX_PER_ADDRESS; i++) {
                assertThat(checks.submit("flood", false, check)).isTrue();
            }
            assertThat(checks.submit("flood", false, check)).isFalse();
            assertThat(checks.submit("other", false, check)).isTrue();
            held.countDown();
            await().until(() -> done.get() == AuthenticationExecutor.MAX_PER_ADDRESS + 1);
            await().until(() -> checks.submit("flood", false, () -> {}));
        }
    }

    /**
     * The newest login is checked first, because the oldest is the first to time out. In first-in, first-out order, a
     * queue that takes longer than the clients' timeout would admit nobody.
     */
    @Test
    void shouldCheckWhoHasJustComeFirst() {
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        CountDownLatch held = new CountDownLatch(1);
        List<Integer> order = new CopyOnWriteArrayList<>();
        try (AuthenticationExecutor checks = new AuthenticationExecutor()) {
            for (int i = 0; i < threads; i++) {
                checks.submit("busy" + i, false, () -> {
                    try {
                        held.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
            }
            int waiting = 10 * threads;
            for (int i = 0; i < waiting; i++) {
                int number = i;
                assertThat(checks.submit("waits" + i, false, () -> order.add(number)))
                        .isTrue();
            }
            for (int i = 0; i < 1_000; i++) {
                checks.submit("has failed" + i, true, () -> order.add(-1));
            }
            assertThat(checks.submit("late", false, () -> {})).isTrue();
            held.countDown();
            await().until(() -> order.size() >= waiting);
            assertThat(order.get(0)).isGreaterThanOrEqualTo(waiting - threads);
        }
    }

    @Test
    void shouldForgiveFailuresWithTime() {
        LoginRateLimiter failures = new LoginRateLimiter(50, Duration.ofMillis(200));
        for (int i = 0; i < 50; i++) {
            assertThat(failures.isLimited("a", 0)).isFalse();
            failures.failed("a", 0);
        }
        assertThat(failures.isLimited("a", 0)).isTrue();
        assertThat(failures.isLimited("b", 0)).isFalse();
        assertThat(failures.isLimited("a", 200 - 1)).isTrue();
        assertThat(failures.isLimited("a", 200)).isFalse();
        for (int i = 0; i < LoginRateLimiter.MAX_KEYS; i++) {
            failures.failed("x" + i, 0);
        }
        assertThat(failures.isLimited("a", 0)).as("remembers the last only").isFalse();
    }

    @Test
    void shouldBoundAndQuoteTheAudit() {
        Logger logger = (Logger) LoggerFactory.getLogger(Audit.LOGGER);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            AtomicReference<Instant> now = new AtomicReference<>(Instant.ofEpochSecond(1_000));
            Audit audit = new Audit(now::get);
            for (int i = 0; i < 1_000; i++) {
                audit.denied("publish", "c\n\"x", "u", "127.0.0.1", "not_authorized", "d".repeat(70_000));
            }
            assertThat(lines.list).hasSize(50);
            assertThat(lines.list.get(0).getFormattedMessage())
                    .startsWith("denied publish reason=not_authorized client=\"c\\u000a\\\"x\" user=\"u\"")
                    .hasSizeLessThan(300);
            now.set(Instant.ofEpochSecond(1_001));
            audit.denied("publish", "c", "u", "127.0.0.1", "not_authorized", "d");
            assertThat(lines.list.get(50).getFormattedMessage())
                    .isEqualTo("950 denials were not logged, because the audit log is rate-limited");
            assertThat(lines.list).hasSize(52);
        } finally {
            logger.detachAppender(lines);
        }
    }
}
