package io.hereabouts.rules.device;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.rules.RulesText;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.status.RuleProblem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CoveredRulesTest {

    @ParameterizedTest
    @CsvSource({
        "gps/#, gps/{id}, true",
        "gps/{id}, gps/#, false",
        "gps/+, gps/{clientid}, true",
        "gps/{clientid}, gps/{id}, false",
        "gps/{clientid}, gps/clientid, false",
        "gps/{clientid}, gps/{username}, false",
        "gps/{clientid}/#, gps/{clientid}/fix, true",
        "{clientid}/+, +/{clientid}, false",
        "gps/#, gps/{, false"
    })
    void shouldReportARuleOnlyIfNoMessageCanReachIt(String first, String second, boolean isCovered) throws Exception {
        assertThat(problems("publish: [{topic: '%s'}, {topic: '%s'}]".formatted(first, second)))
                .map(RuleProblem::name)
                .isEqualTo(isCovered ? List.of(second) : List.of());
    }

    @Test
    void shouldAgreeWithMatchingAllShortTopicNames() {
        List<String> names = sequences(List.of("a", "b", "c"), 6);
        List<TopicPattern> patterns = sequences(List.of("a", "b", "+", "{rest...}", "#"), 3).stream()
                .filter(text -> !text.contains("#/") && !text.matches(".*\\.}.*[{#].*"))
                .map(TopicPattern::new)
                .toList();
        for (TopicPattern second : patterns) {
            List<String> matched =
                    names.stream().filter(name -> second.match(name) != null).toList();
            for (TopicPattern first : patterns) {
                assertThat(first.covers(second, List.of()))
                        .as("%s covers %s", first, second)
                        .isEqualTo(matched.stream().allMatch(name -> first.match(name) != null));
            }
        }
    }

    @Test
    void shouldFindNothingInTheReadyRules() throws Exception {
        assertThat(problems(Files.readString(Path.of("../../docs/examples/devices.yaml"))))
                .isEmpty();
    }

    private static List<String> sequences(List<String> levels, int maxLength) {
        List<String> all = new ArrayList<>(levels);
        if (maxLength > 1) {
            sequences(levels, maxLength - 1).forEach(start -> levels.forEach(last -> all.add(start + "/" + last)));
        }
        return all;
    }

    private static List<RuleProblem> problems(String document) throws InvalidDocumentException {
        return CoveredRules.in(RulesText.of(document).json());
    }
}
