package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the advice of the script {@code verify} on a machine that has only Java and Maven. */
class VerifyScriptIT {

    @ParameterizedTest
    @CsvSource({
        "linux-gnu, debian, apt-get install .* gdal-bin .* chromium-driver",
        "linux-gnu, ubuntu, apt-get install .* gdal-bin .* chromium-chromedriver",
        "darwin24, none, brew install .* gdal .*npx .* chromedriver@stable"
    })
    void shouldSayHowToInstallTheMissingPrograms(String os, String distribution, String advice, @TempDir Path home)
            throws Exception {
        Files.copy(Path.of("../..", "verify"), home.resolve("verify"));
        Path release = Files.writeString(home.resolve("os-release"), "ID=" + distribution + "\n");
        ShellCommand.run(
                "ln -s $(type -P bash dirname grep readlink) . && ln -s bash java && ln -s bash mvn", home, Map.of());
        Map<String, String> environment = Map.of("PATH", home.toString(), "OS_RELEASE", release.toString());

        try (ShellCommand run = new ShellCommand("OSTYPE=" + os + " bash verify", home, environment)) {
            assertThat(run.awaitExit()).isOne();
            assertThat(run.output())
                    .containsPattern("(?s)" + advice)
                    .contains("Install Node.js 26")
                    .doesNotContain("Maven", "JDK");
        }
    }
}
