# A stand-in for postgres:16-trixie (see deploy/docker/try): Debian's PostgreSQL with that image's variables, paths and
# locale.
FROM debian:bookworm-slim
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends postgresql-15 locales \
    && localedef -i en_US -f UTF-8 en_US.UTF-8 \
    && rm -rf /var/lib/apt/lists/* /usr/share/doc /usr/share/man \
    && install -d -o postgres -g postgres -m 700 /var/lib/postgresql/data
ENV LANG=en_US.utf8 PG_MAJOR=15 PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/var/lib/postgresql/data
COPY --chown=postgres docker-entrypoint.sh /usr/local/bin/
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
EXPOSE 5432
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]
