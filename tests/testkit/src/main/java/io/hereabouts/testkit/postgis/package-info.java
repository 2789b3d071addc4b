/** Real PostGIS servers for tests. Start with {@link io.hereabouts.testkit.postgis.TestPostgis}. */
@NullMarked
package io.hereabouts.testkit.postgis;

import org.jspecify.annotations.NullMarked;
