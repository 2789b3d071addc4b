package io.hereabouts.runtime.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReleaseTest {

    @Test
    void shouldBeTheVersionOfTheBuild() throws Exception {
        assertThat(Files.readString(Path.of("pom.xml")))
                .containsPattern("<version>" + Release.CURRENT + "(-SNAPSHOT)?</version>");
        assertThat(Release.STAMP).isLessThanOrEqualTo(Release.CURRENT);
    }

    @Test
    void shouldCompareNumbersAndNotTexts() {
        assertThat(Release.after("v", "v5.10.0").orElseThrow()).isGreaterThan(new Release(5, 9, 12));
        assertThat(Release.after("v", "v5.10")).isEmpty();
        assertThat(Release.after("v", "w5.10.0")).isEmpty();
    }

    @Test
    void shouldRefuseADirectoryWhoseHighestStampIsNewer(@TempDir Path directory) throws Exception {
        DirectoryStamp.check(directory.resolve("missing"));
        DirectoryStamp.write(directory);
        DirectoryStamp.write(directory);
        DirectoryStamp.check(directory);
        assertThat(directory.toFile().list()).containsExactly("needs-hereabouts-" + Release.STAMP);

        Files.createFile(directory.resolve("needs-hereabouts-10.1.0"));

        assertThatThrownBy(() -> DirectoryStamp.check(directory))
                .hasMessageStartingWith("the data in " + directory + " needs Hereabouts 10.1.0 or newer");
    }
}
