package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LoneRecordsTest {

    @Test
    void shouldLingerFromAnOverlapUntilARecordHasStayedAlone() {
        var records = new LoneRecords();
        assertThat(records.begin()).isTrue();
        assertThat(records.begin()).isFalse();
        records.end();
        records.end();

        assertThat(records.begin()).isFalse();
        records.end();
        assertThat(records.begin()).isTrue();
    }
}
