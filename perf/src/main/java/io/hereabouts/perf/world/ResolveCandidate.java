package io.hereabouts.perf.world;

import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.sql.SQLException;
import java.util.List;

/** A way to resolve a neighborhood. */
public interface ResolveCandidate {

    /** The ids of the neighborhood, by their {@code toString}, each once and in any order. */
    List<?> resolve(ResolveQuery query) throws SQLException, WorldUnavailableException, UnresolvableException;
}
