package io.hereabouts.table;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            UTF-8          | pä55
            UTF-8          | 13 ℃
            UTF-8          | Łódź
            UTF-16         | name=Höhe
            x-UTF-16LE-BOM | id,name
            windows-1252   | user=müller
            windows-1252   | 41;Mühlweg;57;Höhe
            windows-1252   | id;Straße;Länge
            windows-1252   | 1,Café
            windows-1252   | time;°C
            windows-1252   | Plaza de España;Málaga
            windows-1252   | Hôtel de ville;Bibliothèque;Crèche
            windows-1252   | Nørrebro;Århus;Sønderborg
            windows-1252   | Müller;Straße;café;København
            windows-1252   | console.title=København
            windows-1252   | Málaga
            windows-1252   | 1;Öhringen
            windows-1252   | 1;Cefalù;2;Forlì
            windows-1252   | 1;Sertã;2;Constância
            windows-1252   | PM10 in µg/m³;Fläche in m²;5 €
            windows-1252   | „Zur Mühle“ – Tor 1
            windows-1252   | fee in £;£5
            windows-1252   | Müller GmbH®;Süd · Nord
            windows-1252   | Acme™;• 12½;Bell…
            windows-1252   | Rohr Ø100;Länge
            windows-1252   | Liège;Büllingen
            windows-1254   | Kadıköy;Beşiktaş;Şişli
            windows-1257   | Šiauliai;Panevėžys;Klaipėda
            windows-1257   | Rīga;Liepāja;Ķekava;Cēsis
            windows-1253   | Αθήνα;Θεσσαλονίκη
            x-MacRoman     | Mühlweg;Höhe;Straße
            Shift_JIS      | 東京駅;新宿三丁目;さいたま新都心
            windows-1250   | Łódź Śródmieście;główne wejście;Żeromskiego, północna część
            windows-1250   | Náměstí Míru;Hlavní nádraží;Křižíkova
            windows-1251   | название;Остановка на главной площади города;Новая станция метро
            """)
    void shouldDetectEncodingOfShortText(String encoding, String text) throws IOException {
        assertThat(Texts.decode(text.getBytes(Charset.forName(encoding)), null)).isEqualTo(text);
    }

    @Test
    void shouldFindLettersLateInFile(@TempDir Path directory) throws IOException {
        String text = "id;name\n" + "1;2\n".repeat(100_000) + "3;Mühlweg\n";

        assertThat(Texts.read(Files.writeString(directory.resolve("late"), text, ISO_8859_1)))
                .isEqualTo(text);
    }

    @Test
    void shouldRefuseRatherThanChangeLetters() {
        byte[] damaged = ("Mühlweg\n".repeat(20) + "H?he\n").getBytes(UTF_8);
        damaged[damaged.length - 4] = (byte) 'ö';

        assertThatThrownBy(() -> Texts.decode(damaged, null)).hasMessageContaining("line 21 is not UTF-8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            windows-1250 | Krzywiń   | Krzywiñ
            windows-1257 | Joniškis  | Joniðkis
            """)
    void shouldShowReadingsOfDoubtfulTableButNotOfSettings(String encoding, String name, String western) {
        byte[] bytes = ("id;name\n1;" + name).getBytes(Charset.forName(encoding));

        assertThatThrownBy(() -> Tables.of(bytes, TableDialect.DETECT))
                .isInstanceOf(DialectException.class)
                .hasMessageContainingAll("'" + name + "' in ", "'" + western + "' in windows-1252", "as UTF-8");
        assertThatThrownBy(() -> Texts.decode(bytes, null))
                .hasMessageContainingAll("windows-1252", "as UTF-8")
                .hasMessageNotContaining(western);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            windows-1250 | Metković
            windows-1250 | Vysočany
            windows-1250 | Hriňová
            x-MacRoman   | Meßkirch
            x-MacRoman   | Forêt;Sèvre
            IBM850       | Döbeln;Schönburg
            """)
    void shouldReadFewNamesRightOrRefuseThem(String encoding, String names) throws IOException {
        try {
            assertThat(Texts.decode(names.getBytes(Charset.forName(encoding)), null))
                    .isEqualTo(names);
        } catch (DialectException e) {
            assertThat(e).hasMessageContaining("save it as UTF-8");
        }
    }

    @Test
    void shouldRefuseFewLinesInMixedEncodings() {
        byte[] mixed = "# Fahrzeuge f?r die Stadt\npublish:\n  - entity: straße/{id}\n".getBytes(UTF_8);
        mixed[13] = (byte) 'ü';

        assertThatThrownBy(() -> Texts.decode(mixed, null)).hasMessageContaining("line 1 is not UTF-8");
    }

    @Test
    void shouldPreferDeclaredEncoding() throws IOException {
        assertThat(Texts.decode("ü".getBytes(UTF_8), ISO_8859_1)).isEqualTo("Ã¼");
        assertThat(Texts.decode("\uFEFFa".getBytes(UTF_8), UTF_8)).isEqualTo("a");
        assertThatThrownBy(() -> Texts.decode("ü".getBytes(ISO_8859_1), UTF_8))
                .isInstanceOf(DialectException.class)
                .hasMessage("line 1 is not UTF-8; save the text as UTF-8");
    }
}
