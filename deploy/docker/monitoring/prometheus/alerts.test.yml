# promtool test rules alerts.test.yml
# A series has one value a minute. The tests query ALERTS, so that they do not repeat the wording of the annotations.
rule_files:
  - alerts.yml

tests:
  - name: a process that stays down, not one that restarts or belongs to another job
    interval: 1m
    input_series:
      - {series: 'up{job="hereabouts",instance="a"}', values: 1 0x9}
      - {series: 'up{job="hereabouts",instance="b"}', values: 1 0 0 1x9}
      - {series: 'up{job="node",instance="c"}', values: 0x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsProcessDown",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsProcessDown",alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: components that service discovery has forgotten
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_lag', values: 0x5 stale}
      - {series: 'hereabouts_router_partitions', values: 12 stale}
      - {series: 'hereabouts_resolver_neighborhoods', values: 0x5 stale}
    promql_expr_test:
      - expr: sum by (component) (ALERTS{alertname="HereaboutsComponentMissing",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: sum by (component) (ALERTS{alertname="HereaboutsComponentMissing",alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{component="router"}', value: 1}
      - expr: sum by (component) (ALERTS{alertname="HereaboutsComponentMissing",alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{component="edge"}', value: 1}
          - {labels: '{component="router"}', value: 1}
          - {labels: '{component="resolver"}', value: 1}

  - name: one alert for a feed that stays down, none for a short outage, and another for a source without Kafka
    interval: 1m
    input_series:
      - {series: 'hereabouts_source_feed_up{instance="down"}', values: 1 0x20}
      - {series: 'hereabouts_ready{instance="down"}', values: 1 0x20}
      - {series: 'hereabouts_source_feed_up{instance="back"}', values: 1 0x10 1x10}
      - {series: 'hereabouts_ready{instance="back"}', values: 1 0x10 1x10}
      - {series: 'hereabouts_source_feed_up{instance="no-kafka"}', values: 1x21}
      - {series: 'hereabouts_ready{instance="no-kafka"}', values: 1x11 0x10}
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{instance!="",alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: sum by (alertname, instance) (ALERTS{instance!="",alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="HereaboutsFeedDown",instance="down"}', value: 1}
          - {labels: '{alertname="HereaboutsNotReady",instance="no-kafka"}', value: 1}

  - name: an outage, not a start
    interval: 1m
    input_series:
      - {series: 'hereabouts_ready{instance="a"}', values: 0 0 1 0x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsNotReady",alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsNotReady",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: loss at an edge, not QoS 0 or expiry
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_dropped_total{instance="a",qos="1",reason="client_queue_full"}', values: 0x9 1x20}
      - {series: 'hereabouts_edge_dropped_total{instance="a",qos="0",reason="offline"}', values: 0x9 1x20}
      - {series: 'hereabouts_edge_dropped_total{instance="a",qos="1",reason="expired"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: sum by (instance, reason) (ALERTS{alertname="HereaboutsEdgeMessageLoss",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="a",reason="client_queue_full"}', value: 1}
      - expr: sum by (instance, reason) (ALERTS{alertname="HereaboutsEdgeMessageLoss",alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: loss before the first scrape
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_dropped_total{instance="a",qos="1",reason="retention"}', values: 7x9}
      - {series: 'hereabouts_router_dropped_total{instance="b",reason="retention"}', values: 7x9}
      - {series: 'process_uptime_seconds{instance="a"}', values: 10+60x9}
      - {series: 'process_uptime_seconds{instance="b"}', values: 10+60x9}
    promql_expr_test:
      - expr: sum by (instance, reason) (ALERTS{alertname=~"Hereabouts(Edge|Router)MessageLoss",alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{instance="a",reason="retention"}', value: 1}
          - {labels: '{instance="b",reason="retention"}', value: 1}
      - expr: sum by (instance, reason) (ALERTS{alertname=~"Hereabouts(Edge|Router)MessageLoss",alertstate="firing"})
        eval_time: 6m
        exp_samples: []

  - name: loss at a router, not a geofence
    interval: 1m
    input_series:
      - {series: 'hereabouts_router_dropped_total{reason="edge_gone"}', values: 0x9 1x20}
      - {series: 'hereabouts_router_dropped_total{reason="outside_geofence"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: sum by (reason) (ALERTS{alertname="HereaboutsRouterMessageLoss",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{reason="edge_gone"}', value: 1}
      - expr: sum by (reason) (ALERTS{alertname="HereaboutsRouterMessageLoss",alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: loss with a removed edge
    interval: 1m
    input_series:
      - {series: 'hereabouts_resolver_deliveries_lost_total{instance="a"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsRemovedEdgeMessageLoss",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsRemovedEdgeMessageLoss",alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: an expansion that does not finish
    interval: 1m
    input_series:
      - {series: 'hereabouts_router_switching{instance="a"}', values: 1 0 1 1}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsExpansionUnfinished",alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsExpansionUnfinished",alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: invalid records, not a reply that is retried
    interval: 1m
    input_series:
      - {series: 'hereabouts_router_dead_letters_total{reason="misrouted"}', values: 0x9 1x20}
      - {series: 'hereabouts_resolver_dropped_total{reason="undecodable_entity"}', values: 0x9 1x20}
      - {series: 'hereabouts_resolver_dropped_total{reason="reply_failed"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: sum by (reason) (ALERTS{alertname="HereaboutsDeadLetters",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{reason="misrouted"}', value: 1}
          - {labels: '{reason="undecodable_entity"}', value: 1}
      - expr: sum by (reason) (ALERTS{alertname="HereaboutsDeadLetters",alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: bugs, not a fenced router
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_refused_total{reason="bug"}', values: 0x9 1x20}
      - {series: 'hereabouts_edge_ignored_total{reason="fenced_owner"}', values: 0x9 1x20}
      - {series: 'hereabouts_router_threads_died_total{instance="b"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: sum by (instance, reason) (ALERTS{alertname="HereaboutsInternalError",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{reason="bug"}', value: 1}
          - {labels: '{instance="b"}', value: 1}
      - expr: sum by (instance, reason) (ALERTS{alertname="HereaboutsInternalError",alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: lasting lag, not a burst
    interval: 1m
    input_series:
      - {series: 'hereabouts_router_lag{instance="a"}', values: 20000x9}
      - {series: 'hereabouts_edge_lag{instance="b"}', values: 20000x9}
      - {series: 'hereabouts_router_lag{instance="c"}', values: 90000 90000 500x9}
      - {series: 'hereabouts_edge_lag{instance="d"}', values: 90000 90000 500x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname=~"Hereabouts(Edge|Router)Lag",alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: sum by (instance) (ALERTS{alertname=~"Hereabouts(Edge|Router)Lag",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}
          - {labels: '{instance="b"}', value: 1}

  - name: 5 % of slow deliveries, not 0.5 %
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_latency_seconds_bucket{instance="a",le="1.0"}', values: 0+950x9}
      - {series: 'hereabouts_edge_latency_seconds_bucket{instance="a",le="5.0"}', values: 0+1000x9}
      - {series: 'hereabouts_edge_latency_seconds_bucket{instance="a",le="+Inf"}', values: 0+1000x9}
      - {series: 'hereabouts_edge_latency_seconds_bucket{instance="b",le="1.0"}', values: 0+995x9}
      - {series: 'hereabouts_edge_latency_seconds_bucket{instance="b",le="5.0"}', values: 0+1000x9}
      - {series: 'hereabouts_edge_latency_seconds_bucket{instance="b",le="+Inf"}', values: 0+1000x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsHighLatency",alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: a tracker that has gone
    interval: 1m
    input_series:
      - {series: 'hereabouts_tracker_lag{instance="a"}', values: _x5 0x3 stale}
    promql_expr_test:
      # No tracker has run yet.
      - expr: count(ALERTS{alertname="HereaboutsTrackerMissing"})
        eval_time: 4m
        exp_samples: []
      - expr: count(ALERTS{alertname="HereaboutsTrackerMissing"})
        eval_time: 8m
        exp_samples: []
      - expr: count(ALERTS{alertname="HereaboutsTrackerMissing",alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{}', value: 1}

  - name: a tracker that stays behind, stale or full, not one that recovers
    interval: 1m
    input_series:
      - {series: 'hereabouts_tracker_lag{instance="a"}', values: 20000x9}
      - {series: 'hereabouts_tracker_lag{instance="b"}', values: 20000x3 0x5}
      - {series: 'hereabouts_tracker_collection_stale{instance="c",collection="sites"}', values: 1x9}
      - {series: 'hereabouts_tracker_collection_stale{instance="d",collection="sites"}', values: 1x3 0x5}
      - {series: 'hereabouts_tracker_full{instance="e"}', values: 1x9}
      - {series: 'hereabouts_tracker_full{instance="f"}', values: 1x3 0x5}
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertname=~"Hereabouts(Tracker|Collection).*",alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="HereaboutsTrackerLag",instance="a"}', value: 1}
          - {labels: '{alertname="HereaboutsCollectionStale",instance="c"}', value: 1}
          - {labels: '{alertname="HereaboutsTrackerFull",instance="e"}', value: 1}

  - name: a webhook that is far behind or gives up events, not one that only retries
    interval: 1m
    input_series:
      - {series: 'hereabouts_tracker_webhook_delay_seconds{webhook="a"}', values: 0+60x9}
      - {series: 'hereabouts_tracker_webhook_delay_seconds{webhook="b"}', values: 0+60x4 0x4}
      - {series: 'hereabouts_tracker_webhook_requests_total{webhook="b",outcome="failed"}', values: 0+2x9}
      - {series: 'hereabouts_tracker_webhook_requests_total{webhook="c",outcome="refused"}', values: 0x5 1x3}
      - {series: 'hereabouts_tracker_webhook_lost_total{webhook="d"}', values: 0x5 9x3}
    promql_expr_test:
      - expr: sum by (alertname, webhook) (ALERTS{alertname=~"HereaboutsWebhook.*",alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="HereaboutsWebhookDelayed",webhook="a"}', value: 1}
          - {labels: '{alertname="HereaboutsWebhookDropsEvents",webhook="c"}', value: 1}
          - {labels: '{alertname="HereaboutsWebhookDropsEvents",webhook="d"}', value: 1}

  - name: a recorder that fails, is late or skips records, not one after a short outage
    interval: 1m
    input_series:
      - {series: 'hereabouts_history_failing{instance="a"}', values: 1x20}
      - {series: 'hereabouts_history_delay_seconds{instance="a"}', values: 400x20}
      - {series: 'hereabouts_history_failing{instance="b"}', values: 0x20}
      - {series: 'hereabouts_history_delay_seconds{instance="b"}', values: 400x20}
      - {series: 'hereabouts_history_dead_letters_total{instance="c"}', values: 0x17 1x2}
      - {series: 'hereabouts_history_failing{instance="d"}', values: 0x17 1x2}
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertname=~"HereaboutsHistory.*",alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HereaboutsHistoryFailing",instance="a"}', value: 1}
          - {labels: '{alertname="HereaboutsHistoryDelayed",instance="b"}', value: 1}
          - {labels: '{alertname="HereaboutsHistoryDeadLetters",instance="c"}', value: 1}

  - name: interests that keep waiting
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_interests_waiting{instance="a"}', values: 3 3 0 1x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsSubscriptionsPending",alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsSubscriptionsPending",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: adopted sessions, not roaming clients
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_session_events_total{instance="a",event="adopted"}', values: 0x9 1x20}
      - {series: 'hereabouts_edge_session_events_total{instance="b",event="resumed"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsSessionsAdopted",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: a full heap, not that of another application
    interval: 1m
    input_series:
      - {series: 'jvm_gc_live_data_size_bytes{instance="a"}', values: 95x9}
      - {series: 'jvm_gc_max_data_size_bytes{instance="a"}', values: 100x9}
      - {series: 'jvm_gc_live_data_size_bytes{instance="b"}', values: 80x9}
      - {series: 'jvm_gc_max_data_size_bytes{instance="b"}', values: 100x9}
      - {series: 'jvm_gc_live_data_size_bytes{instance="c"}', values: 95x9}
      - {series: 'jvm_gc_max_data_size_bytes{instance="c"}', values: 100x9}
      - {series: 'hereabouts_ready{instance="a"}', values: 1x9}
      - {series: 'hereabouts_ready{instance="b"}', values: 1x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsHeapAlmostFull",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: sessions shortly before a single user is refused
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_session_bytes{instance="a"}', values: 65x9}
      - {series: 'hereabouts_edge_session_limit_bytes{instance="a"}', values: 100x9}
      - {series: 'hereabouts_edge_session_bytes{instance="b"}', values: 50x9}
      - {series: 'hereabouts_edge_session_limit_bytes{instance="b"}', values: 100x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsSessionsAlmostFull",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: a security file that stays invalid, not one that is corrected at once
    interval: 1m
    input_series:
      - {series: 'hereabouts_edge_security_refused{instance="a"}', values: 0 1x9}
      - {series: 'hereabouts_edge_security_refused{instance="b"}', values: 0 0 1 0x9}
    promql_expr_test:
      - expr: sum by (instance) (ALERTS{alertname="HereaboutsSecurityFileRefused",alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}
