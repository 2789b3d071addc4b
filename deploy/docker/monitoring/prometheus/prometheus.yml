# The Prometheus configuration of docker-compose.yml; see docs/guides/operations.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: hereabouts
    # Docker's DNS returns one address for each container of a service, so scaled services are scraped completely.
    dns_sd_configs:
      - names: [edge, router, resolver, tracker, console, feeds]
        type: A
        port: 9400
        refresh_interval: 10s
    relabel_configs:
      - source_labels: [__meta_dns_name, __address__]
        separator: "@"
        target_label: instance
