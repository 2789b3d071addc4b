package io.hereabouts.testkit.stack;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that starts one {@link TestStack} for all tests of a class, because starting a stack takes longer
 * than most tests. Not thread-safe.
 *
 * <pre>{@code
 * @RegisterExtension
 * static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);
 *
 * @Test
 * void shouldDeliver() {
 *     TwoEdges stack = STACK.get();
 *     stack.client(stack.east.port(), "car").subscribe(stack.name("warnings/#"), AT_LEAST_ONCE);
 * }
 * }</pre>
 *
 * <p>Each test has a prefix for the names that it uses; see {@link TestStack#name}. A test fails if it leaves something
 * behind that the next test could see. After a failed test, the next test gets a new stack, so that one defect causes
 * one failure. A test with {@link OwnStack} gets a new stack too.
 */
public final class SharedStack<S extends TestStack> implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    /** Starts a stack that keeps its files in the given empty directory. */
    @FunctionalInterface
    public interface Factory<S> {
        S start(Path directory) throws Exception;
    }

    private record Running<S extends TestStack>(S stack, Path directory) {

        void close() throws IOException {
            stack.close();
            Utils.delete(directory.toFile());
        }
    }

    private final Factory<S> factory;
    private @Nullable Running<S> shared;
    private @Nullable Running<S> current;
    private int tests;

    private SharedStack(Factory<S> factory) {
        this.factory = factory;
    }

    public static <S extends TestStack> SharedStack<S> of(Factory<S> factory) {
        return new SharedStack<>(factory);
    }

    /** Returns the stack of the running test. Call this method in a test, or in a {@code BeforeEach} method. */
    public S get() {
        return Objects.requireNonNull(current, "no test is running").stack();
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        if (needsOwnStack(context)) {
            current = start();
        } else {
            shared = shared == null ? start() : shared;
            current = shared;
        }
        // All prefixes have the same length, so that none begins with another.
        current.stack().beginTest("t%03d-".formatted(++tests));
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        Running<S> used = current;
        current = null;
        if (used == null) {
            return;
        }
        if (needsOwnStack(context)) {
            used.close();
            return;
        }
        boolean isClean = false;
        try {
            if (context.getExecutionException().isEmpty()) {
                used.stack().endTest();
                isClean = true;
            }
        } finally {
            if (!isClean) {
                closeShared();
            }
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        closeShared();
    }

    private static boolean needsOwnStack(ExtensionContext context) {
        return context.getRequiredTestMethod().isAnnotationPresent(OwnStack.class);
    }

    private Running<S> start() throws Exception {
        Path directory = Files.createTempDirectory("hereabouts-stack");
        try {
            return new Running<>(factory.start(directory), directory);
        } catch (Exception | AssertionError e) {
            Utils.delete(directory.toFile());
            throw e;
        }
    }

    private void closeShared() throws IOException {
        Running<S> closing = shared;
        shared = null;
        if (closing != null) {
            closing.close();
        }
    }
}
