package io.hereabouts.perf.world;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ResolveRoundTest {

    private static final ResolveQuery QUERY = ResolveQuery.of(ResolveCases.ALL.get(0), "zone/1");

    @Test
    void shouldCompareWhateverTheOrder() throws Exception {
        ResolveRound round = new ResolveRound(List.of(q -> List.of("a", "b"), q -> List.of("b", "a")));
        for (int i = 0; i < 3; i++) {
            round.run(QUERY);
        }

        assertThat(round.equalAnswers(1)).isEqualTo(3);
        assertThat(round.differences()).isEmpty();
        assertThat(round.entitiesPerAnswer()).isEqualTo(2.0);
        assertThat(round.millis(1)).isPositive();
    }

    @Test
    void shouldAskInEveryOrder() throws Exception {
        StringBuilder asked = new StringBuilder();
        ResolveRound round = new ResolveRound(Stream.of("a", "b", "c")
                .<ResolveCandidate>map(name -> query -> {
                    asked.append(name);
                    return List.of();
                })
                .toList());
        for (int i = 0; i < 6; i++) {
            round.run(QUERY);
            asked.append(' ');
        }

        assertThat(asked).hasToString("abc cba bca acb cab bac ");
    }

    @Test
    void shouldSayWhatDiffers() throws Exception {
        ResolveRound round =
                new ResolveRound(List.of(q -> List.of("a", "b"), q -> List.of("a", "b"), q -> List.of("a", "c")));
        round.run(QUERY);

        assertThat(round.equalAnswers(1)).isEqualTo(1);
        assertThat(round.equalAnswers(2)).isZero();
        assertThat(round.differences())
                .singleElement()
                .asString()
                .contains("detectors covered by a zone", "reference zone/1", "1 missing, 1 too many, such as b");
    }
}
