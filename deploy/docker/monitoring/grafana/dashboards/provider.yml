apiVersion: 1
providers:
  - name: hereabouts
    type: file
    options:
      path: /etc/grafana/provisioning/dashboards
