package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PayloadHeaderTest {

    @Test
    void shouldReadWhatItWrote() {
        PayloadHeader header = new PayloadHeader(-7, 3, 42, Long.MAX_VALUE);

        assertThat(header.payload(200)).hasSize(200);
        assertThat(PayloadHeader.of(header.payload(200))).contains(header);
        assertThat(PayloadHeader.of(header.payload(PayloadHeader.BYTES))).contains(header);
    }

    @Test
    void shouldNotReadWhatIsTooShort() {
        assertThat(PayloadHeader.of(new byte[PayloadHeader.BYTES - 1])).isEmpty();
    }
}
