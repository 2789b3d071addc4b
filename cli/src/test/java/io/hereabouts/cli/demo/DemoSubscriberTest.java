package io.hereabouts.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DemoSubscriberTest {

    /** The demo computes its expectations with the resolver's code, so an independent oracle checks them here. */
    @Test
    void shouldExpectTheDetectorsThatTheOracleSelects() throws Exception {
        Town town = Town.generate(Town.DEFAULT_SEED);
        Oracle oracle = new Oracle(town.entities(), List.of());
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        world.apply(ChangeSet.upsert(town.entities()));

        for (String descriptor : List.of(Demo.ONE_STAGE, Demo.TWO_STAGES, Demo.BOOLEAN)) {
            Set<String> members = oracle.resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse(descriptor));
            DemoSubscriber subscriber = DemoSubscriber.neighborhood(Mqtt5Client.builder(), "a", descriptor, world);
            DetectorReading reading = new DetectorReading("1", 10, 50);
            for (PhysicalEntity detector : town.all("detector")) {
                subscriber.publishing(detector.id(), reading);
            }
            members.forEach(detector -> subscriber.check().received(detector, reading));

            assertThat(subscriber.check().violations()).as(descriptor).isEmpty();
            assertThat(subscriber.check().expected())
                    .as(descriptor)
                    .isPositive()
                    .isEqualTo(members.size());
        }
    }
}
