package io.hereabouts.model.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DirectInterestsTest {

    private static final byte[] ENTITY = {'x'};
    private static final List<String> FILTERS = List.of("#", "a/+", "a/b", "a/c", "b");
    private static final List<String> TOPICS = List.of("a/b", "a/c", "b", "c");

    @Test
    void shouldAnswerInEveryIndexAsBruteForceDoes() {
        NeighborhoodId berlin =
                Region.of(new Circle(new Location(13.4, 52.5), 100)).id();
        NeighborhoodId lima = Region.of(new Circle(new Location(-77, -12), 100)).id();
        List<NeighborhoodId> scopes = List.of(NeighborhoodId.EVERYWHERE, Region.EARTH.id(), berlin, lima);
        Random random = new Random(1);
        DirectInterests direct = new DirectInterests();
        List<FilterIndex> indexes = Stream.generate(() -> new FilterIndex(1, 1 << 20, edge -> true, direct))
                .limit(3)
                .toList();
        Set<Interest> held = new HashSet<>();
        for (int i = 0; i < 1_000; i++) {
            Interest changed = new Interest(
                    pick(scopes, random),
                    TopicFilter.parse(pick(FILTERS, random)),
                    EdgeId.of("e" + random.nextInt(12)));
            if (random.nextInt(3) == 0) {
                direct.add(changed);
                held.add(changed);
            } else {
                direct.remove(changed);
                held.remove(changed);
            }
            String topic = pick(TOPICS, random);

            assertThat(lookupInBerlin(pick(indexes, random), topic))
                    .isEqualTo(held.stream()
                            .filter(interest -> !interest.neighborhood().equals(lima)
                                    && interest.topicFilter().matches(topic))
                            .map(interest -> interest.edge() + " "
                                    + interest.neighborhood().handle())
                            .distinct()
                            .sorted()
                            .toList());
            assertThat(direct.size()).isEqualTo(held.size());
        }
        held.forEach(direct::remove);
        assertThat(direct.heapBytes()).isZero();
    }

    private static List<String> lookupInBerlin(FilterIndex index, String topic) {
        byte[] name = topic.getBytes(StandardCharsets.UTF_8);
        Matches matches = new Matches();
        index.lookup(ENTITY, name, 0, name.length, matches);
        index.lookupRegions(13.4, 52.5, ENTITY, name, 0, name.length, matches);
        List<String> found = new ArrayList<>();
        for (int i = 0; i < matches.edges(); i++) {
            for (int h = 0; h < matches.handleCount(i); h++) {
                found.add(matches.edge(i) + " " + matches.handles(i)[h]);
            }
        }
        Collections.sort(found);
        return found;
    }

    private static <T> T pick(List<T> from, Random random) {
        return from.get(random.nextInt(from.size()));
    }
}
