/**
 * The PostGIS implementation of the world model, and the import of entities from SQL queries. No other production code
 * uses {@code java.sql}. Start reading at {@link io.hereabouts.world.postgis.PostgisWorld}.
 */
@NullMarked
package io.hereabouts.world.postgis;

import org.jspecify.annotations.NullMarked;
