package io.hereabouts.table;

import static io.hereabouts.table.TableDialect.DETECT;
import static io.hereabouts.table.Tables.lines;
import static io.hereabouts.table.Tables.rows;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TableTest {

    private static final String TABLE = "id;name;lon;lat\n41;Mill;11,51;48,11\n57;Hill;11,52;48,12\n";
    private static final List<String> LINES = List.of("id|name|lon|lat", "41|Mill|11,51|48,11", "57|Hill|11,52|48,12");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Hydrants;;;\nAs of: May;;;\n;;;\n",
                "Hydrants, wells, and pumps, 2024\n\n",
                "sep=;\r\n",
                "\uFEFF\"sep=;\";;;\n",
                "# exported; by; the; city\n# source: x\n",
                "Details;;Place;\n",
                "Details;Text;Place;\n",
                "Rows:;2\nCreated:;2024-06-25\nBy:;Ann\nFor:;Bob\n",
                "\"The \"best\" hydrants\n",
                "```csv\n"
            })
    void shouldFindHeaderBelowPreamble(String preamble) throws IOException {
        assertThat(lines(preamble + TABLE)).isEqualTo(LINES);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ";;;\n \n;;\n",
                "\nSource: the city;;;\nAs of: May\n",
                "Summe;;23,03;96,23\n",
                "Total;2;;\n© the city\n",
                "(2 rows)\n",
                "Source:;the city;;\n",
                "```\n",
                "id;name;lon;lat\n",
                "\u001a"
            })
    void shouldIgnoreFooter(String footer) throws IOException {
        assertThat(lines(TABLE + footer)).isEqualTo(LINES);
    }

    @Test
    void shouldNotTakeDataForFooter() throws IOException {
        assertThat(lines("name,lon,lat\nShell,11.5,48.1\nTotal,11.6,48.2\n")).endsWith("Total|11.6|48.2");
        assertThat(lines(TABLE + "58")).endsWith("4 COLUMNS");
        assertThat(lines(TABLE + "Depot;;;")).endsWith("Depot|||");
        assertThat(lines(TABLE + "Note: x\n58;a;1;2")).endsWith("4 COLUMNS", "58|a|1|2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Stop: Market,11.6,48.2,,,", "#A1,11.6,48.2,,,", "*Park,11.6,,,,", "Total,11.6,48.2,1,,"})
    void shouldKeepLastRowOfSparseTable(String last) throws IOException {
        assertThat(lines("name,lon,lat,a,b,c\nMill,11.5,48.1,1,,\n" + last)).endsWith(last.replace(',', '|'));
    }

    @Test
    void shouldKeepFirstRowAsHeaderIfItIsOne() throws IOException {
        assertThat(lines(",name,kind\nx,Mill,gate\n1,2,3\n")).containsExactly("name|kind", "Mill|gate", "2|3");
        assertThat(lines("#,name,lon\n1,a,2\n")).containsExactly("#|name|lon", "1|a|2");
        assertThat(lines("#id,name\na,Mill\nb,7 Eleven\nc,Hill\n")).startsWith("#id|name", "a|Mill");
        assertThat(lines("a,b\n1,2\nx,y,z\n3,4\n")).containsExactly("a|b", "1|2", "3 COLUMNS", "3|4");
        assertThat(lines("a,b\n1,2,3,4,5\n")).containsExactly("a|b", "2 COLUMNS");
        assertThat(lines("land;2020;2021\nA;1,5;2,5\n")).containsExactly("land|2020|2021", "A|1,5|2,5");
        assertThat(lines("name\nMill\nHill\n")).containsExactly("name", "Mill", "Hill");
    }

    @Test
    void shouldStripCellsAndNameColumnsOnce() throws IOException {
        assertThat(lines("name, id ,,name,name_2,\n\u00A0Gate , \" G1 \" ,x,\"a \"\"b\"\"\",5\" pipe,\n"))
                .containsExactly("name|id|name_3|name_2", "Gate|G1|a \"b\"|5\" pipe");
    }

    @Test
    void shouldAcceptMissingOrEmptyLastCellsOnlyIfMostRowsHaveThem() throws IOException {
        assertThat(lines("a,b\n1,2,\n3,4,\n")).containsExactly("a|b", "1|2", "3|4");
        assertThat(lines("a,b,c\n1,2\n3,4\n5,6,7\n")).containsExactly("a|b|c", "1|2|", "3|4|", "5|6|7");
        assertThat(lines("name,lon,note\nA,1,\nB, C,2,\nD,3,\nE,4\n"))
                .containsExactly("name|lon|note", "A|1|", "3 COLUMNS", "D|3|", "5 COLUMNS");
        assertThat(lines(Tables.of("a,b,c\n1,2,3\n4\n").withShortRows())).endsWith("4||");
    }

    @Test
    void shouldAcceptAdditionalEmptyCellsUnlessRowLooksShifted() throws IOException {
        String table = "name,lon,count,note\n" + "A,1.5,2,x\nA,1.5,2,\n".repeat(3);

        assertThat(lines(table + "B,2.5,3,y,\nC,2.5,3,,,")).endsWith("B|2.5|3|y", "C|2.5|3|");
        assertThat(lines(table + "B,2,5,3,\nB,C,2.5,3,\nB,2.5,3,y,z")).endsWith("8 COLUMNS", "9 COLUMNS", "10 COLUMNS");
        assertThat(lines("n,name,note\n1,A,x\n2,B,y\n3,Mill, north,")).endsWith("4 COLUMNS");
    }

    @Test
    void shouldReadLineBreaksInQuotedCells() throws IOException {
        assertThat(lines("id,address\r\n1,\"Main St\r\nBerlin, DE\"\r\n2,\"a\n\nb\"\r\n"))
                .containsExactly("id|address", "1|Main St\nBerlin, DE", "2|a\n\nb");
        assertThat(lines("name,kind,town,lon,lat,days\nMill,bar,Ulm,9.9,48.4,\"Open\nMo, Tu, We, Th, Fr, Sa\"\n"))
                .endsWith("Mill|bar|Ulm|9.9|48.4|Open\nMo, Tu, We, Th, Fr, Sa");
    }

    @Test
    void shouldLoseOnlyOneLineToEachStrayQuote() throws IOException {
        assertThat(lines("id,name,lon\n1,\"Mill,11\n2,Hill,12\n3,Pipe 5\",13\n4,\"a\"b,14\n5,\"open,15\n6,End,16\n"))
                .containsExactly(
                        "id|name|lon", "2 QUOTE", "2|Hill|12", "3|Pipe 5\"|13", "5 QUOTE", "6 QUOTE", "6|End|16");
        assertThat(lines("id,name,lon\n1,\"Mill,11\n2,Hill,12\"\n3,End,13\n"))
                .containsExactly("id|name|lon", "2 QUOTE", "2|Hill|12\"", "3|End|13");
    }

    @Test
    void shouldGuessFromSingleRowBelowUnits() throws IOException {
        assertThat(Tables.of("id,lon\n,Grad\na,11.5").sample().values("lon")).containsExactly("11.5");
    }

    @Test
    void shouldKeepLineAndTextOfRows() throws IOException {
        assertThat(rows(Tables.of("\uFEFFa,b\r\n\r\n 1 ,\"x\"\r\n2,\"y\nz\"\n3,c\rd")))
                .extracting(TableRow::line, TableRow::raw)
                .containsExactly(tuple(3L, " 1 ,\"x\""), tuple(4L, "2,\"y\nz\""), tuple(6L, "3,c\rd"));
        assertThat(rows(Tables.of("a,b\r\r\n1,2\r\r\n")))
                .extracting(TableRow::line, TableRow::raw)
                .containsExactly(tuple(2L, "1,2\r"));
    }

    @Test
    void shouldReportLongAndUndecodableRowsAndContinue() throws IOException {
        String csv = "a,b\n1,2\n3," + "x".repeat(3 << 20) + "\n4,ü\n5,6\n";
        Table table = Tables.of(csv.getBytes(ISO_8859_1), DETECT.withEncoding(UTF_8));

        assertThat(lines(table)).containsExactly("a|b", "1|2", "3 TOO_LONG", "4 ENCODING", "5|6");
        assertThat(rows(table.withLongRows()).get(1).text("b")).hasSize(3 << 20);
    }

    @Test
    void shouldUseDeclaredDialect() throws IOException {
        TableDialect dialect = DETECT.withSeparator(' ')
                .withQuote('\'')
                .withHeader(List.of("a", "b"))
                .withEncoding(UTF_16LE);

        assertThat(lines(Tables.of("x 'y z'\n1 2\n".getBytes(UTF_16LE), dialect)))
                .containsExactly("a|b", "x|y z", "1|2");
    }

    @Test
    void shouldRefuseUnusableHeader() {
        assertThatThrownBy(() -> Tables.of("id,name\n1,a\n".getBytes(UTF_16LE), DETECT))
                .isInstanceOfSatisfying(
                        DialectException.class,
                        e -> assertThat(e.setting()).isEqualTo(DialectException.Setting.ENCODING));
        assertThatThrownBy(() -> Tables.of("id,\"name,lon\n1,a,2\n"))
                .hasMessage("the header in line 1: quote of column 2 is not closed");
        assertThatThrownBy(() -> Tables.of("id,lon,lat,\"name\na,1,2,5\"\nb,1,2,x"))
                .hasMessage("the header in line 1: quote of column 4 is not closed");
        assertThatThrownBy(() -> Tables.of("a,".repeat(2_001))).hasMessageContaining("more than 2000 columns");
        assertThatThrownBy(() -> Tables.of("a".repeat(3 << 20))).hasMessageContaining("longer than 1 MiB");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Astor Pl,POINT (-73.9 40.7)~23rd St,POINT (-73.8 40.6)~50th St,POINT (-73.7 40.5)",
                "Mill;(48.113, 11.512)~Hill;(48.123, 11.522)",
                "41;Mill;11,51;48,11~57;Hill;11,52;48,12",
                "van,2024-03-24 09:00,5~van,2024-03-24 09:01,6"
            })
    void shouldRefuseTableWithoutHeader(String table) {
        assertThatThrownBy(() -> Tables.of(table.replace('~', '\n'))).hasMessageContaining("line 1 looks like data");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "id;\"name;lon;lat~a;5\";11,5;48,1~b;x;11,6;48,2",
                "id,\"name,wkt~a,Pipe 5\",POINT (1 2)~b,x,POINT (1 3)",
                "name,\"wkt~a,POINT (1 2)\"~b,POINT (1 3)"
            })
    void shouldNotLetQuoteInHeaderHideRow(String table) {
        assertThatThrownBy(() -> Tables.of(table.replace('~', '\n'))).hasMessageContaining("is not closed");
    }

    @Test
    void shouldReadUnusualNames() throws IOException {
        assertThat(lines("a,b,\"c\nd\",e,f\n1,2,3,4,5\n")).startsWith("a|b|c d|e|f");
        assertThat(lines("name,lon,0.5,2.5\nMill,11.5,1.5,3.5\n")).startsWith("name|lon|0.5|2.5");
    }

    @Test
    void shouldStopAtHeaderWithAnotherOrder() {
        assertThatThrownBy(() -> lines(TABLE + "id;name;lat;lon\n58;Well;48,13;11,53\n"))
                .hasMessageContaining("line 4 begins another table");
    }

    @Test
    void shouldReturnRowsBeforeDamageOfGzip() throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(TABLE.getBytes(UTF_8));
        }
        Table table = Tables.of(Arrays.copyOf(packed.toByteArray(), packed.size() - 4), DETECT);

        try (TableReader reader = table.open()) {
            assertThat(reader.next()).isNotNull();
            assertThat(reader.next()).isNotNull();
            assertThatThrownBy(reader::next).isInstanceOf(EOFException.class);
        }
    }
}
