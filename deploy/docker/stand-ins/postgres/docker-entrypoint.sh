#!/usr/bin/env bash
set -euo pipefail
[ "$EUID" != 0 ] || exec setpriv --reuid postgres --regid postgres --init-groups "$0" "$@"
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    # shellcheck disable=SC2086
    initdb ${POSTGRES_INITDB_ARGS:-} -U "$POSTGRES_USER" --auth-local=trust --auth-host=trust --pwfile=<(echo "$POSTGRES_PASSWORD") >/dev/null
    echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
    pg_ctl -w -o "-c listen_addresses=''" start
    createdb -U "$POSTGRES_USER" "$POSTGRES_DB"
    pg_ctl -m fast -w stop >/dev/null
fi
exec "$@" -c listen_addresses='*'
