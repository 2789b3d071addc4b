package io.hereabouts.schemas.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.TrackedEntity;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.junit.jupiter.api.Test;

class TrackedEntitySchemaTest {

    @Test
    void shouldGiveAReplayNoAlarmsOfItsOwnByDefault() {
        Schema replay =
                TrackedEntity.getClassSchema().getField("replays").schema().getElementType();

        assertThat(GenericData.get().getDefaultValue(replay.getField("ownAlarms")))
                .isEqualTo(Map.of());
    }
}
