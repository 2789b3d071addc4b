package io.hereabouts.world.importing.osm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.hereabouts.world.importing.ReadFile;
import io.hereabouts.world.importing.manifest.WorldManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OsmXmlTest {

    @TempDir
    private Path directory;

    @Test
    void shouldReadByTheRulesOfPbf() throws Exception {
        ReadFile read = read("""
                <?xml version="1.0" encoding="UTF-8"?>
                <!-- as from the API, JOSM and Overpass -->
                <osm version="0.6">
                  <bounds minlat="0" minlon="0" maxlat="60" maxlon="20"/>
                  <node id="1" lat="52" lon="13.0000001"><tag k="amenity" v="bench"/><tag k="name" v="ß &amp;"/></node>
                  <node id="2" lat="52" lon="14"/>
                  <node id="-3" lat="53" lon="14"/>
                  <node id="4" action="delete" lat="1" lon="1"><tag k="amenity" v="bench"/></node>
                  <node id="5" visible="false"/>
                  <way id="1"><center lat="1" lon="1"/><nd ref="2"/><nd ref="-3"/><tag k="highway" v="primary"/></way>
                  <way id="2"><nd ref="1"/><nd ref="2"/><nd ref="-3"/><nd ref="1"/><tag k="building" v="yes"/></way>
                  <way id="3"><nd ref="1"/><nd ref="2"/><nd ref="9"/><tag k="highway" v="primary"/></way>
                  <relation id="7">
                    <member type="node" ref="1" role="label"/><member type="way" ref="2" role="outer"/>
                    <tag k="type" v="multipolygon"/><tag k="landuse" v="forest"/>
                  </relation>
                </osm>""");

        assertThat(read.ids()).containsExactly("node/1", "relation/7", "way/1", "way/2");
        assertThat(read.text("node/1")).isEqualTo("[amenity/bench] POINT (13.0000001 52)");
        assertThat(read.entity("node/1").properties().values()).isEqualTo(Map.of("amenity", "bench", "name", "ß &"));
        assertThat(read.text("way/1")).isEqualTo("[road/major/primary] LINESTRING (14 52, 14 53)");
        assertThat(read.entity("relation/7").geometry().getArea())
                .isPositive()
                .isEqualTo(read.entity("way/2").geometry().getArea());
        assertThat(read.problems()).containsExactly("way/3: way misses 1 of 3 nodes: node/9");
    }

    @Test
    void shouldReadMoreThanABlockAndNodesThatComeTwice() throws Exception {
        String nodes = IntStream.rangeClosed(1, 9_000)
                .mapToObj(n -> "<node id='%d' lat='1' lon='2'><tag k='shop' v='s%d'/></node>".formatted(n, n))
                .collect(Collectors.joining());

        // For the query "out body; >; out skel;", Overpass repeats a node without its tags.
        ReadFile read = read("<osm>" + nodes + "<node id='9000' lat='1' lon='2'/></osm>");

        assertThat(read.summary().entities()).isEqualTo(9_000);
        assertThat(read.text("node/9000")).isEqualTo("[shop/s9000] POINT (2 1)");
    }

    @Test
    void shouldReadMoreEscapesThanTheJdkAllowsByDefault() throws Exception {
        String nodes = IntStream.rangeClosed(1, 2_000)
                .mapToObj(n -> "<node id='%d' lat='1' lon='2'><tag k='shop' v='s'/><tag k='name' v='%s'/></node>"
                        .formatted(n, "&amp;".repeat(60)))
                .collect(Collectors.joining());

        assertThat(read("<osm>" + nodes + "</osm>").summary().entities()).isEqualTo(2_000);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "<osm><node id='1' lat='1' lon='1'/> | XML document structures must",
                "<osm><node id='1' lon='1'/></osm> | <node> has no attribute 'lat'",
                "<osm><node id='x' lat='1' lon='1'/></osm> | <node> has a malformed number",
                "<osm><remark>runtime error: Query timed out</remark></osm> | incomplete: runtime error: Query timed",
                "<!DOCTYPE osm [<!ENTITY e SYSTEM 'file:///etc/hostname'>]><osm><note>&e;</note></osm> | not declared"
            })
    void shouldRefuseWhatIsMalformedOrIncomplete(String xml, String problem) {
        assertThatIOException()
                .isThrownBy(() -> read(xml))
                .withMessageContainingAll("map.osm, line 1: ", problem)
                .withMessageNotContaining("\n");
    }

    private ReadFile read(String xml) throws IOException {
        Files.writeString(directory.resolve("map.osm"), xml);
        String manifest = "{\"files\": [{\"file\": \"map.osm\", \"category\": {\"osm\": true}}]}";
        return ReadFile.of(WorldManifest.parse(manifest, directory).get(0));
    }
}
