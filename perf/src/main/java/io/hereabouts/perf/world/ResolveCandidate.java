package io.hereabouts.perf.world;

import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.SQLException;
import java.util.List;

/** One of the compared ways to resolve a neighborhood: in memory, in PostGIS, or by hand-written SQL. */
public interface ResolveCandidate {

    /**
     * Returns the neighborhood's entities, each once and in any order. The {@code toString} of each element is an
     * entity id.
     */
    List<?> resolve(ResolveQuery query) throws SQLException, WorldUnavailableException, UnresolvableException;
}
