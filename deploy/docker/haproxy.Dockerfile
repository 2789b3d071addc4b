# The load balancer of docker-compose.yml. Its files are copied and not mounted, so that neither SELinux nor the umask
# of the checkout can make them unreadable.
FROM haproxy:3.2
COPY --chown=haproxy haproxy.cfg /usr/local/etc/haproxy/
COPY --chown=haproxy health /usr/local/bin/
HEALTHCHECK --interval=5s --timeout=10s --start-period=120s CMD ["/usr/local/bin/health"]
