package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PayloadHeaderTest {

    @Test
    void shouldReadWhatItWrote() {
        PayloadHeader note = new PayloadHeader(-7, 3, 42, Long.MAX_VALUE);

        assertThat(note.payload(200)).hasSize(200);
        assertThat(PayloadHeader.of(note.payload(200))).contains(note);
        assertThat(PayloadHeader.of(note.payload(PayloadHeader.BYTES))).contains(note);
    }

    @Test
    void shouldNotReadWhatIsTooShort() {
        assertThat(PayloadHeader.of(new byte[PayloadHeader.BYTES - 1])).isEmpty();
    }
}
