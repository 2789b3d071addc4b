package io.hereabouts.runtime.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.testkit.data.SavedText;
import io.hereabouts.testkit.process.EdgeKeystore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.Certificate;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests settings, and the files that they name, as editors and env files leave them. */
class SavedSettingsTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void shouldReadSettingsHoweverTheyWereSaved(SavedText saved) throws Exception {
        Path file = saved.write(directory.resolve("h.properties"), """
                data=store
                world.postgis.user=müller
                mqtt.listeners=tcp,\\
                  websocket
                """);

        StackSettings settings = Settings.load(Optional.of(file), Map.of(), Map.of());

        assertThat(settings.data()).hasToString("store");
        assertThat(settings.world().postgis().user()).isEqualTo("müller");
        assertThat(settings.mqtt().listeners()).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource
    void shouldReadKafkaPropertiesAndPasswordFilesHoweverTheyWereSaved(SavedText saved) throws Exception {
        Path kafka = saved.write(directory.resolve("kafka.properties"), "client.rack=Köln\na=b \\\n  c\n");
        Path password = saved.write(directory.resolve("password"), "grün\n");

        assertThat(PropertiesFile.ofKafkaClient(kafka)).isEqualTo(Map.of("client.rack", "Köln", "a", "b c"));
        if (saved == SavedText.WINDOWS_1252) {
            assertThatThrownBy(() -> Settings.password("p", Optional.empty(), Optional.of(password)))
                    .hasMessageContainingAll(password.toString(), "line 1 is not UTF-8");
        } else {
            assertThat(Settings.password("p", Optional.empty(), Optional.of(password)))
                    .isEqualTo("grün");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Málaga", "Tromsø", "20 €", "a – b", "m²"})
    void shouldReadASingleWordInWindows1252(String word) throws Exception {
        Path file = SavedText.WINDOWS_1252.write(directory.resolve("h.properties"), "client.rack=" + word + "\n");

        assertThat(PropertiesFile.ofKafkaClient(file)).containsValue(word);
    }

    @Test
    void shouldNameTheLineThatCannotBeDecoded() throws Exception {
        Path file = SavedText.UTF_8_WITH_MARK.write(directory.resolve("h.properties"), "data=store\n");
        Files.write(file, SavedText.WINDOWS_1252.bytes("# Köln\n"), StandardOpenOption.APPEND);

        assertThatThrownBy(() -> Settings.load(Optional.of(file), Map.of(), Map.of()))
                .hasMessageContaining(file + ": cannot be read: line 2 is not UTF-8");
    }

    @Test
    void shouldReadPemFilesHoweverTheyWereSaved() throws Exception {
        EdgeKeystore files = EdgeKeystore.make(directory, "dns:localhost");
        Certificate expected = authority(files.certificate());

        for (SavedText saved : SavedText.values()) {
            Path chain = saved.write(
                    directory.resolve("saved.pem"),
                    Files.readString(files.certificate()).replace("\r", ""));
            Path key = saved.write(
                    directory.resolve("saved.key"),
                    Files.readString(files.key()).replace("\r", ""));

            assertThat(authority(chain)).isEqualTo(expected);
            assertThat(PemFiles.identity("", chain, "", key).getKeyManagers()).hasSize(1);
        }
        assertThat(authority(Files.write(directory.resolve("binary.cer"), expected.getEncoded())))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {" ", "\r", " \r", "\t", "\u00A0"})
    void shouldIgnoreSpacesAfterAnEnvironmentVariable(String end) throws Exception {
        StackSettings settings = load(Map.of(
                "HEREABOUTS_DATA", "store" + end,
                "HEREABOUTS_TOPICS_PREFIX", "a." + end,
                "HEREABOUTS_KAFKA_SETTINGS_SECURITY_PROTOCOL", "SSL" + end));

        assertThat(settings.data()).hasToString("store");
        assertThat(settings.topics().prefix()).isEqualTo("a.");
        assertThat(settings.kafka().settings()).containsEntry("security.protocol", "SSL");
    }

    @Test
    void shouldKeepTheSpacesOfAPasswordButNotItsLineEnd() throws Exception {
        StackSettings settings =
                load(Map.of("HEREABOUTS_FIELD_PASSWORD", "secret \r", "HEREABOUTS_WORLD_POSTGIS_PASSWORD", " secret"));

        assertThat(settings.field().password()).hasValue("secret ");
        assertThat(settings.world().postgis().password()).hasValue(" secret");
    }

    @Test
    void shouldRefuseADataDirectoryInQuotes() {
        assertThatThrownBy(() -> load(Map.of("HEREABOUTS_DATA", "\"store\"")))
                .hasMessageContaining("remove the quotes");
    }

    @Test
    void shouldRefuseADataDirectoryThatIsOnlyASpace() {
        assertThatThrownBy(() -> load(Map.of("HEREABOUTS_DATA", " "))).hasMessageContaining("data is empty");
    }

    @Test
    void shouldKeepUsingADirectoryWhoseNameEndsWithASpaceUnlessThatIsAmbiguous() throws Exception {
        Path stored = Files.createDirectory(directory.resolve("store "));
        Path file = Files.writeString(directory.resolve("h.properties"), "data=" + stored + "\n");
        assertThat(Settings.load(Optional.of(file), Map.of(), Map.of()).data()).isEqualTo(stored);

        Path other = Files.createDirectory(directory.resolve("store"));
        assertThatThrownBy(() -> Settings.load(Optional.of(file), Map.of(), Map.of()))
                .hasMessageContainingAll("data in " + file + " ", "'" + other + "' and '" + stored + "'");
        assertThatThrownBy(() -> load(Map.of("HEREABOUTS_DATA", stored.toString())))
                .hasMessageContaining("data in the environment ");
        assertThat(Settings.load(Optional.of(file), Map.of("data", other.toString()), Map.of())
                        .data())
                .isEqualTo(other);
    }

    private static StackSettings load(Map<String, String> environment) throws InvalidSettingsException {
        return Settings.load(Optional.empty(), Map.of(), environment);
    }

    private static Certificate authority(Path file) throws Exception {
        return PemFiles.authorities("", file).getCertificate("authority-0");
    }
}
