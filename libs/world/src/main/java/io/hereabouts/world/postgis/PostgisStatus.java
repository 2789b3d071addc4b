package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.Optional;
import org.flywaydb.core.api.FlywayException;

/**
 * The status of a world model's database, which is read without changing the database.
 *
 * @param pending the number of schema migrations that the next resolver will apply when it starts
 * @param entity an entity of the world model, with a geometry if any has one; empty if there is none, or if migrations
 *     are pending
 */
public record PostgisStatus(int pending, Optional<PhysicalEntity> entity) {

    private static final String AN_ENTITY = "(" + PostgisWorld.ENTITY
            + " WHERE NOT ST_IsEmpty(geom) LIMIT 1) UNION ALL (" + PostgisWorld.ENTITY + " LIMIT 1) LIMIT 1";

    /**
     * Reads the status of a database.
     *
     * @throws WorldUnavailableException if the database cannot be queried
     */
    public static PostgisStatus read(PostgisConnection target) throws WorldUnavailableException {
        try {
            int pending = Transactions.schema(target).info().pending().length;
            return new PostgisStatus(pending, pending == 0 ? anEntity(target) : Optional.empty());
        } catch (FlywayException e) {
            throw new WorldUnavailableException("cannot read the status of " + target + ": " + e.getMessage(), e);
        } catch (StatementTimeoutException | UnresolvableException e) {
            throw new IllegalStateException("unexpected failure of a query without a descriptor or a timeout", e);
        }
    }

    private static Optional<PhysicalEntity> anEntity(PostgisConnection target)
            throws WorldUnavailableException, StatementTimeoutException, UnresolvableException {
        try (Transactions transactions = Transactions.opened(target, Duration.ZERO)) {
            return transactions.read(connection -> {
                try (PreparedStatement statement = connection.prepareStatement(AN_ENTITY);
                        ResultSet row = statement.executeQuery()) {
                    return row.next() ? Optional.of(PostgisWorld.entity(row)) : Optional.empty();
                }
            });
        }
    }
}
