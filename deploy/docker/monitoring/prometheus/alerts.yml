# Alerting rules for one Hereabouts cluster; see docs/guides/operations.md. Tests: promtool test rules alerts.test.yml
groups:
  - name: hereabouts
    rules:
      - alert: HereaboutsProcessDown
        expr: up{job=~"hereabouts.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Check that the process runs, and that http.host lets Prometheus reach it.

      # Service discovery removes a stopped container from the targets. Its 'up' series is then absent instead of 0, so
      # HereaboutsProcessDown does not fire.
      - alert: HereaboutsComponentMissing
        expr: |
          label_replace(absent(hereabouts_edge_lag), "component", "edge", "", "")
          or label_replace(absent(hereabouts_router_partitions), "component", "router", "", "")
          or label_replace(absent(hereabouts_resolver_neighborhoods), "component", "resolver", "", "")
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No {{ $labels.component }} is running"
          description: Start the component, or add it to the targets of Prometheus.

      - alert: HereaboutsNotReady
        expr: hereabouts_ready == 0 unless on (job, instance) hereabouts_source_feed_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: The process lists the reasons at /health/ready, such as an outage of Kafka or PostGIS.

      # Public feeds often fail for a few minutes, so this alert replaces HereaboutsNotReady for them.
      - alert: HereaboutsFeedDown
        expr: hereabouts_source_feed_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no usable answer from its feed"
          description: The feed fails or has frozen, so its items are outdated. The source's log has the reason.

      # increase() misses the messages that a new process dropped before its first scrape. The rule therefore uses the
      # counter's value during the first 5 minutes of a process.
      - alert: HereaboutsEdgeMessageLoss
        expr: |
          sum by (job, instance, reason) (
            (hereabouts_edge_dropped_total{qos!="0",reason!~"expired|not_authorized|outside_geofence|session_ended"}
              and on (job, instance) process_uptime_seconds < 300)
            or increase(hereabouts_edge_dropped_total{
              qos!="0",reason!~"expired|not_authorized|outside_geofence|session_ended"}[5m])
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped messages of QoS 1 or 2 ({{ $labels.reason }})"
          description: See "Drop reasons" in docs/reference/metrics.md.

      - alert: HereaboutsRouterMessageLoss
        expr: |
          sum by (job, instance, reason) (
            (hereabouts_router_dropped_total{reason!="outside_geofence"}
              and on (job, instance) process_uptime_seconds < 300)
            or increase(hereabouts_router_dropped_total{reason!="outside_geofence"}[5m])
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped publications ({{ $labels.reason }})"
          description: See "Router" in docs/reference/metrics.md.

      - alert: HereaboutsRemovedEdgeMessageLoss
        expr: increase(hereabouts_resolver_deliveries_lost_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "An edge was removed with unread deliveries"
          description: The edge's lease has expired. The log of the resolver names the edge.

      - alert: HereaboutsExpansionUnfinished
        expr: hereabouts_router_switching > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A partition expansion is unfinished, and nothing new is delivered"
          description: Run 'hereabouts topics expand' again.

      - alert: HereaboutsDeadLetters
        expr: |
          increase(hereabouts_router_dead_letters_total[5m]) > 0
          or increase(hereabouts_resolver_dropped_total{reason=~"undecodable.*|misrouted"}[5m]) > 0
          or increase(hereabouts_tracker_publications_total{outcome="dead_letter"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has read invalid records ({{ or $labels.reason $labels.outcome }})"
          description: >-
            A producer writes invalid records to Kafka or uses the wrong partitioner, or a fix exceeds a limit of the
            tracker. The records in the Kafka topic dead-letters have the reason.

      - alert: HereaboutsInternalError
        expr: |
          increase(hereabouts_edge_refused_total{reason="bug"}[5m]) > 0
          or increase(hereabouts_router_threads_died_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} had an internal error"
          description: This is a bug. Please report it, and attach the log of the process.

      - alert: HereaboutsRouterLag
        expr: hereabouts_router_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanize }} publications behind"
          description: Add routers, or raise router.threads.

      - alert: HereaboutsEdgeLag
        expr: hereabouts_edge_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanize }} deliveries behind"
          description: Move clients to another edge.

      # The tracker is optional, so this alert fires only if a tracker has run during the last day.
      - alert: HereaboutsTrackerMissing
        expr: absent(hereabouts_tracker_lag) and on () count(last_over_time(hereabouts_tracker_lag[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No tracker is running"
          description: Start a tracker. Until then, no events are published, and the latest state does not change.

      - alert: HereaboutsTrackerLag
        expr: hereabouts_tracker_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanize }} publications behind"
          description: Events are late. Add trackers, or raise tracker.threads.

      - alert: HereaboutsTrackerFull
        expr: hereabouts_tracker_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} ignores new entities"
          description: Run 'hereabouts doctor' to see whose. Forget entities, or raise tracker.max-entities.

      - alert: HereaboutsCollectionStale
        expr: hereabouts_tracker_collection_stale > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot resolve the geofence collection {{ $labels.collection }}"
          description: The collection keeps its last geofences. The log of the tracker gives the reason.

      - alert: HereaboutsWebhookDelayed
        expr: hereabouts_tracker_webhook_delay_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Events have waited {{ $value | humanizeDuration }} for the webhook {{ $labels.webhook }}"
          description: Run 'hereabouts doctor' for the last error. Kafka deletes the events after topics.retention.

      - alert: HereaboutsWebhookDropsEvents
        expr: |
          increase(hereabouts_tracker_webhook_requests_total{outcome="refused"}[5m]) > 0
          or increase(hereabouts_tracker_webhook_lost_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ $labels.webhook }} has given up events"
          description: Run 'hereabouts doctor'. Refused events are in the Kafka topic dead-letters.

      - alert: HereaboutsHistoryFailing
        expr: hereabouts_history_failing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot record {{ $labels.table }}"
          description: Run 'hereabouts doctor' for the error. Kafka deletes unrecorded data after topics.retention.

      - alert: HereaboutsHistoryDelayed
        expr: hereabouts_history_delay_seconds > 300 unless hereabouts_history_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} records {{ $labels.table }} {{ $value | humanizeDuration }} late"
          description: The database is too slow. Give it more resources, or record fewer topics.

      - alert: HereaboutsHistoryDeadLetters
        expr: increase(hereabouts_history_dead_letters_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has left {{ $labels.table }} out of the history"
          description: The records in the Kafka topic dead-letters have the reason.

      - alert: HereaboutsKafkaDiskFull
        expr: hereabouts_edge_kafka_disk_full > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses publishers, because a disk of Kafka is almost full"
          description: Free some space, or shorten topics.retention.

      - alert: HereaboutsSecurityFileRefused
        expr: hereabouts_edge_security_refused > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has refused its security file or a password file"
          description: Correct the file before the edge restarts. 'hereabouts doctor' shows the problems.

      # A single user is refused new persistent sessions at 70 %.
      - alert: HereaboutsSessionsAlmostFull
        expr: hereabouts_edge_session_bytes / hereabouts_edge_session_limit_bytes > 0.6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Sessions use over 60 % of edge.session-bytes on {{ $labels.instance }}"
          description: New sessions may soon be refused. Raise the heap of all edges, or edge.session-bytes.

      - alert: HereaboutsPublishersPaused
        expr: hereabouts_edge_publishers_paused > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} makes {{ $value | humanize }} publishers wait"
          description: Clients publish more than can be stored and routed. Add capacity.

      - alert: HereaboutsHighLatency
        expr: |
          histogram_quantile(0.99,
            sum by (job, instance, le) (rate(hereabouts_edge_latency_seconds_bucket[5m]))
          ) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of latency at {{ $labels.instance }} is above 1 s"
          description: Look for lag, slow clients, and clock skew between the edges.

      - alert: HereaboutsSubscriptionsPending
        expr: hereabouts_edge_interests_waiting > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Subscriptions at {{ $labels.instance }} are not becoming active"
          description: A resolver or a router is not responding; run 'hereabouts doctor'.

      - alert: HereaboutsSessionsAdopted
        expr: increase(hereabouts_edge_session_events_total{event="adopted"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has adopted sessions of an edge that is down"
          description: Find that edge with 'hereabouts edges list', and restart it.

      - alert: HereaboutsHeapAlmostFull
        expr: |
          jvm_gc_live_data_size_bytes / jvm_gc_max_data_size_bytes > 0.9
          and on (job, instance) hereabouts_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The heap of {{ $labels.instance }} is over 90 % full after garbage collection"
          description: Raise -Xmx in HEREABOUTS_JAVA_OPTS, or add processes.
