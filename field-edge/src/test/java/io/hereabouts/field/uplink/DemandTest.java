package io.hereabouts.field.uplink;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DemandTest {
    @Test
    void shouldAskForAGeofenceThatHoldsEveryAreaOfItsRegion() {
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            Location center =
                    new Location(i % 4 == 0 ? 179.99 : random.nextDouble(-180, 180), random.nextDouble(-90, 90));
            Circle circle = new Circle(center, Math.pow(10, random.nextDouble(7)));
            Demand demand =
                    new Demand(TopicFilter.parse("a/#"), Region.of(circle).id(), "");

            String text = demand.subscribe(UserPropertyNames.DEFAULT)
                    .getUserProperties()
                    .asList()
                    .get(1)
                    .getValue()
                    .toString();

            Area asked = (Area) GeofenceCodec.read(text);
            circle.boxes()
                    .forEach(box -> assertThat(List.of(
                                    new Location(box.getMinX(), box.getMinY()),
                                    new Location(box.getMaxX(), box.getMaxY()),
                                    center))
                            .as("%s in %s", circle, text)
                            .allMatch(asked::covers));
            assertThat(Demand.of(demand.toFilter())).isEqualTo(demand);
        }
    }
}
