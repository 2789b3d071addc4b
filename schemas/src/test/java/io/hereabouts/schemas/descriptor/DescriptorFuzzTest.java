package io.hereabouts.schemas.descriptor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.management.ThreadMXBean;
import io.hereabouts.model.entity.Utf16;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes the descriptor parser. Any text must be either accepted or refused with a JSON path, quickly and with little
 * memory. The system property {@code hereabouts.schemas.fuzz} sets the number of texts.
 */
class DescriptorFuzzTest {

    private static final int TEXTS = Integer.getInteger("hereabouts.schemas.fuzz", 20_000);
    private static final long MOST_NANOS = 1_000_000_000;
    private static final long MOST_BYTES = 64 << 20;
    private static final int MOST_CHARACTERS = 400;
    private static final Pattern PATH = Pattern.compile("\\$(\\.[a-z]+|\\[\\d+])*");

    private final DescriptorParser parser = new DescriptorParser(DescriptorLimits.DEFAULT);
    /** A parser with higher limits, because a canonical text may be longer than the text that was sent. */
    private final DescriptorParser lenient = new DescriptorParser(new DescriptorLimits(1 << 20, 8, 1_000, 100, 16));

    private final ObjectMapper json = new ObjectMapper();
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private int taken;
    private long slowest;
    private long largest;

    @Test
    @Tag("extended")
    void shouldAcceptOrRefuseWhateverIsSent() {
        fuzz(1, TEXTS);
        System.out.printf(
                Locale.ROOT,
                "DescriptorFuzzTest: %d texts, %d taken, slowest %.1f ms of CPU, largest %.1f MB allocated%n",
                TEXTS,
                taken,
                slowest / 1e6,
                largest / 1e6);
        assertThat(taken).as("both answers must occur").isBetween(TEXTS / 10, TEXTS * 9 / 10);
    }

    @Test
    void shouldAcceptOrRefuseWhateverIsSentForNewSeed() {
        long seed = new Random().nextLong();
        System.out.println("DescriptorFuzzTest random seed " + seed);
        fuzz(seed, 1_000);
    }

    /** Loading the compiler of expressions can take a second, which is not the cost of any text. */
    @BeforeEach
    void loadClasses() throws InvalidDescriptorException {
        parser.parse(
                "{\"stages\":[{\"references\":[\"zone/1\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"intersects\"},\"filter\":\"id != 'a'\"}]}");
    }

    private void fuzz(long seed, int count) {
        FuzzedDescriptors texts = new FuzzedDescriptors(seed);
        for (int i = 0; i < count; i++) {
            String text = texts.next();
            try {
                look(text);
            } catch (RuntimeException | StackOverflowError | AssertionError e) {
                throw new AssertionError("seed " + seed + ", text " + i + ": " + text, e);
            }
        }
    }

    private void look(String text) {
        Cost before = cost();
        try {
            NeighborhoodDescriptor descriptor = parser.parse(text);
            note(before);
            taken++;
            lookAtTaken(descriptor);
        } catch (InvalidDescriptorException e) {
            note(before);
            lookAtRefusal(e, text);
        }
    }

    /**
     * Asserts that the canonical text of an accepted descriptor, sent as UTF-8 and parsed again, gives the same
     * neighborhood.
     */
    private void lookAtTaken(NeighborhoodDescriptor descriptor) {
        byte[] sent = descriptor.canonicalText().getBytes(StandardCharsets.UTF_8);
        try {
            NeighborhoodDescriptor again = lenient.parse(new String(sent, StandardCharsets.UTF_8));
            assertThat(again).isEqualTo(descriptor);
            assertThat(again.id()).isEqualTo(descriptor.id());
        } catch (InvalidDescriptorException e) {
            throw new AssertionError("its canonical text is refused: " + descriptor.canonicalText(), e);
        }
    }

    private void lookAtRefusal(InvalidDescriptorException e, String text) {
        assertThat(PATH.matcher(e.path()).matches()).as(e.path()).isTrue();
        assertThat(e.getMessage())
                .startsWith(e.path() + ": ")
                .hasSizeLessThan(MOST_CHARACTERS)
                .matches(message -> message.chars().noneMatch(Character::isISOControl), "no control characters")
                .matches(message -> Utf16.unpairedSurrogate(message) < 0, "no half characters");
        assertThat(leadsSomewhere(e.path(), text)).as(e.path()).isTrue();
    }

    /** The time and memory that the current thread has used since it started. */
    private record Cost(long nanos, long bytes) {}

    private Cost cost() {
        return new Cost(threads.getCurrentThreadCpuTime(), threads.getCurrentThreadAllocatedBytes());
    }

    private void note(Cost before) {
        Cost after = cost();
        long nanos = after.nanos - before.nanos;
        long bytes = after.bytes - before.bytes;
        slowest = Math.max(slowest, nanos);
        largest = Math.max(largest, bytes);
        assertThat(nanos).as("CPU time").isLessThan(MOST_NANOS);
        assertThat(bytes).as("allocated").isLessThan(MOST_BYTES);
    }

    /** Returns true if the JSON path, or its parent, exists in the text. */
    private boolean leadsSomewhere(String path, String text) {
        if (path.equals("$")) {
            return true;
        }
        try {
            JsonNode root = json.readTree(text);
            JsonPointer pointer = JsonPointer.compile(
                    path.substring(1).replace('.', '/').replace('[', '/').replace("]", ""));
            return !root.at(pointer).isMissingNode() || !root.at(pointer.head()).isMissingNode();
        } catch (JsonProcessingException e) {
            return false;
        }
    }
}
