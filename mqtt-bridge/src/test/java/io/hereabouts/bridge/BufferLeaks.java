package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs a test class with Netty's paranoid leak detection, and fails the class if a buffer in
 * this JVM became unreachable without having been released. Netty itself would only log the leak. The failure shows
 * where the buffer was created. Register this extension before those that start an edge, so that the edge
 * has stopped when the check runs.
 */
public final class BufferLeaks implements BeforeAllCallback, AfterAllCallback {

    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(BufferLeaks.class);

    private record Watch(CapturedLog log, ResourceLeakDetector.Level levelBefore) {}

    @Override
    public void beforeAll(ExtensionContext context) throws InterruptedException {
        ResourceLeakDetector.Level before = ResourceLeakDetector.getLevel();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
        // The leaks of earlier classes in this JVM must not fail this class.
        reportLeaks();
        var log = new CapturedLog(ResourceLeakDetector.class.getName());
        context.getStore(NAMESPACE).put(Watch.class, new Watch(log, before));
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        Watch watch = Objects.requireNonNull(context.getStore(NAMESPACE).remove(Watch.class, Watch.class));
        try (CapturedLog log = watch.log()) {
            reportLeaks();
            assertThat(log.lines()).as("Netty's reports of leaks").noneMatch(line -> line.contains("LEAK:"));
        } finally {
            ResourceLeakDetector.setLevel(watch.levelBefore());
        }
    }

    private static void reportLeaks() throws InterruptedException {
        // The JVM has enqueued all references of one collection before it enqueues any of the next.
        collectGarbage();
        collectGarbage();
        // Netty reports the collected buffers when it starts to track another one.
        ByteBufAllocator.DEFAULT.directBuffer().release();
    }

    private static void collectGarbage() throws InterruptedException {
        var queue = new ReferenceQueue<Object>();
        var garbage = new WeakReference<>(new Object(), queue);
        System.gc();
        assertThat(queue.remove(Duration.ofMinutes(1).toMillis()))
                .as("garbage was collected")
                .isSameAs(garbage);
    }
}
