package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.io.ByteOrderValues;
import org.locationtech.jts.io.WKBWriter;
import org.locationtech.jts.io.WKTReader;

final class WkbTest {

    @ParameterizedTest
    @ValueSource(ints = {ByteOrderValues.BIG_ENDIAN, ByteOrderValues.LITTLE_ENDIAN})
    void shouldReadEveryTypeAsJtsWritesIt(int byteOrder) throws Exception {
        Geometry all = new WKTReader().read("""
                GEOMETRYCOLLECTION (POINT (13.4 52.5), LINESTRING (0 1, 2 3), MULTIPOINT (1 2, 3 4),
                  POLYGON ((0 0, 9 0, 9 9, 0 0), (5 1, 6 1, 6 2, 5 1), (7 1, 8 1, 8 2, 7 1)),
                  MULTILINESTRING ((0 1, 2 3), (4 5, 6 7)), GEOMETRYCOLLECTION (POINT (-180 -90)),
                  MULTIPOLYGON (((0 0, 1 0, 1 1, 0 0)), ((2 2, 3 2, 3 3, 2 2))))""");

        assertThat(Wkb.read(new WKBWriter(2, byteOrder).write(all)).toText()).isEqualTo(all.toText());
    }
}
