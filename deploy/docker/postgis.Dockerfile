# The database of docker-compose.yml, for x86-64 and ARM. Another major version of PostgreSQL cannot open an existing
# volume. After a change of the distribution or of PostGIS, postgis-upgrade.sql adapts that volume.
FROM postgres:16-trixie
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        "postgresql-$PG_MAJOR-postgis-3" "postgresql-$PG_MAJOR-postgis-3-scripts" \
    && rm -rf /var/lib/apt/lists/*
COPY --chown=postgres postgis-upgrade.sql monitoring/grafana/history-reader.sql /opt/hereabouts/
