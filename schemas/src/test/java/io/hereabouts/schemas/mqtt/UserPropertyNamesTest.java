package io.hereabouts.schemas.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class UserPropertyNamesTest {

    @Test
    void shouldPutThePrefixBeforeEveryName() {
        UserPropertyNames names = new UserPropertyNames("h-");

        assertThat(List.of(
                        names.entity(),
                        names.location(),
                        names.geofence(),
                        names.geofenceId(),
                        names.neighborhood(),
                        names.neighborhoodId(),
                        names.contentFilter(),
                        names.publicationId(),
                        names.entities()))
                .containsExactly(
                        "h-entity",
                        "h-location",
                        "h-geofence",
                        "h-geofence-id",
                        "h-neighborhood",
                        "h-neighborhood-id",
                        "h-content-filter",
                        "h-publication-id",
                        "h-entities");
        assertThatIllegalArgumentException().isThrownBy(() -> new UserPropertyNames("h "));
    }
}
