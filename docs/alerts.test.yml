# Tests of alerts.yml: promtool test rules docs/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: up{job="plimsoll", instance="a"}
        values: 1x9 0x9
      - series: plimsoll_ready{instance="a"}
        values: 0x20
      - series: plimsoll_ready{instance="standby"}
        values: 0x20
      - series: plimsoll_standby{instance="standby"}
        values: 1x20
      - series: plimsoll_standby_store_unavailable{instance="standby"}
        values: 0x4 1x15
      - series: plimsoll_disk_alert_level{instance="a"}
        values: 0x4 1x14 2
      - series: plimsoll_scrub_damaged_segments{instance="a"}
        values: 0x9 1x9
      - series: plimsoll_quarantined_topics{instance="a"}
        values: 0x20
      - series: plimsoll_copy_complete{instance="a", directory="b"}
        values: 1x3 0x16
      - series: plimsoll_copy_refuses_deletions{instance="a", directory="b"}
        values: 0x3 1x16
      - series: plimsoll_refused_total{instance="a", code="TOO_MANY_CONNECTIONS"}
        values: 5x9 6x9
      - series: plimsoll_limit_reached{instance="a", limit="memory"}
        values: 0x4 1x14
      - series: plimsoll_forgotten_producers_total{instance="a"}
        values: 0x9 7x9
      - series: process_open_fds{job="plimsoll", instance="a"}
        values: 95x20
      - series: process_max_fds{job="plimsoll", instance="a"}
        values: 100x20
    alert_rule_test:
      - { alertname: PlimsollDown, eval_time: 9m, exp_alerts: [] }
      - { alertname: PlimsollDown, eval_time: 12m, exp_alerts: [{ exp_labels: { job: plimsoll, instance: a }, exp_annotations: { summary: "The broker a does not answer.", action: 'Look at its last printed lines and its exit code (docs/operations.md, "Exit codes").' } }] }
      - { alertname: PlimsollNotReady, eval_time: 4m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="PlimsollStandbyWithoutStore", alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollStandbyWithoutStore", alertstate="firing"})', eval_time: 11m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollNotReady", alertstate="firing"})', eval_time: 6m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollDiskNearlyFull", alertstate="firing"})', eval_time: 16m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollDiskFull", alertstate="firing"})', eval_time: 16m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollDiskFull", alertstate="firing"})', eval_time: 20m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollCopyLost", alertstate="firing"})', eval_time: 13m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollCopyLost", alertstate="firing"})', eval_time: 15m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollStoreGrows", alertstate="firing"})', eval_time: 13m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollStoreGrows", alertstate="firing"})', eval_time: 15m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollDamage", alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollDamage", alertstate="firing"})', eval_time: 11m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollTooManyConnections", alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollTooManyConnections", alertstate="firing"})', eval_time: 12m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollLimitReached", alertstate="firing"})', eval_time: 6m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollLimitReached", alertstate="firing"})', eval_time: 8m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollProducersForgotten", alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollProducersForgotten", alertstate="firing"})', eval_time: 12m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollDescriptors", alertstate="firing"})', eval_time: 6m, exp_samples: [{ labels: "{}", value: 1 }] }

  # Forces: 100 a minute, of which 2 take longer than half a second.
  - interval: 1m
    input_series:
      - series: plimsoll_force_seconds_bucket{instance="slow", le="0.5"}
        values: 0+98x30
      - series: plimsoll_force_seconds_bucket{instance="slow", le="1"}
        values: 0+100x30
      - series: plimsoll_force_seconds_bucket{instance="slow", le="+Inf"}
        values: 0+100x30
      - series: plimsoll_force_seconds_bucket{instance="fast", le="0.5"}
        values: 0+100x30
      - series: plimsoll_force_seconds_bucket{instance="fast", le="1"}
        values: 0+100x30
      - series: plimsoll_force_seconds_bucket{instance="fast", le="+Inf"}
        values: 0+100x30
    promql_expr_test:
      - { expr: 'count by (instance) (ALERTS{alertname="PlimsollSlowForces", alertstate="firing"})', eval_time: 20m, exp_samples: [{ labels: '{instance="slow"}', value: 1 }] }

  # Consumers that are behind. A paused one is behind on purpose, for a day.
  - interval: 1m
    input_series:
      - series: plimsoll_group_oldest_message_age_seconds{instance="a", topic="orders", group="billing"}
        values: 0 600+60x1600
      - series: plimsoll_group_oldest_message_age_seconds{instance="a", topic="orders", group="search"}
        values: 0 600+60x1600
      - series: plimsoll_group_paused{instance="a", topic="orders", group="billing"}
        values: 0x1600
      - series: plimsoll_group_paused{instance="a", topic="orders", group="search"}
        values: 1x1600
      - series: plimsoll_queue_oldest_message_age_seconds{instance="a", topic="mails", queue="send"}
        values: 1000x1600
      - series: plimsoll_queue_paused{instance="a", topic="mails", queue="send"}
        values: 0x1600
    promql_expr_test:
      - { expr: 'count by (group, queue) (ALERTS{alertname="PlimsollConsumerBehind", alertstate="firing"})', eval_time: 1h, exp_samples: [{ labels: '{group="billing"}', value: 1 }, { labels: '{queue="send"}', value: 1 }] }
      - { expr: 'count(ALERTS{alertname="PlimsollPauseForgotten", alertstate="firing"})', eval_time: 23h, exp_samples: [] }
      - { expr: 'count by (group) (ALERTS{alertname="PlimsollPauseForgotten", alertstate="firing"})', eval_time: 25h, exp_samples: [{ labels: '{group="search"}', value: 1 }] }

  - interval: 1m
    input_series:
      - series: plimsoll_queue_dead_letters_total{instance="a", topic="mails", queue="send"}
        values: 0x9 3x9
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="PlimsollDeadLetters", alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PlimsollDeadLetters", alertstate="firing"})', eval_time: 12m, exp_samples: [{ labels: "{}", value: 1 }] }

  # A transaction stays open until its timeout of ten minutes.
  - interval: 1m
    input_series:
      - series: plimsoll_oldest_kafka_transaction_age_seconds{instance="a", id="billing-1"}
        values: _ 60+60x8 stale
      - series: plimsoll_kafka_transactions_timed_out_total{instance="a"}
        values: 0x9 1x9
    alert_rule_test:
      - { alertname: PlimsollTransactionOpen, eval_time: 5m, exp_alerts: [] }
      - alertname: PlimsollTransactionOpen
        eval_time: 6m
        exp_alerts:
          - exp_labels: { instance: a, id: billing-1 }
            exp_annotations:
              summary: Readers wait for the transaction of billing-1, which began 6m 0s ago.
              action: Restart its producer, or abort it (docs/kafka-transactions.md, "Open transactions").
      - { alertname: PlimsollTransactionOpen, eval_time: 11m, exp_alerts: [] }
      - { alertname: PlimsollTransactionsTimeOut, eval_time: 9m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="PlimsollTransactionsTimeOut", alertstate="firing"})', eval_time: 12m, exp_samples: [{ labels: "{}", value: 1 }] }

  # The machines of a pair differ, also across a change of the labels, until that is accepted.
  - interval: 1m
    input_series:
      - series: plimsoll_pair_differences{instance="a", obstacle="one"}
        values: 1x4 stale
      - series: plimsoll_pair_differences{instance="a"}
        values: _x5 2x7 0x3
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: [] }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="PlimsollPairDiffers", instance="a"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: [] }

  # A pair loses its standby, which another alert tells. Then it loses its store, refuses, and recovers.
  - interval: 1m
    input_series:
      - series: plimsoll_pair_promise_covers_durable{instance="a", state="without-standby"}
        values: 1x3 stale
      - series: plimsoll_pair_promise_covers_durable{instance="a", state="without-store"}
        values: _x4 1 stale
      - series: plimsoll_pair_promise_covers_durable{instance="a", state="refusing"}
        values: _x5 1x2 stale
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 3m, exp_samples: [] }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="PlimsollPairCannotReplicate", instance="a"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: [] }

  # A pair is not ready for two reasons in a row. Then its standby has messages, until they are imported.
  - interval: 1m
    input_series:
      - series: plimsoll_pair_ready{instance="a", obstacle="one"}
        values: 0x3 stale
      - series: plimsoll_pair_ready{instance="a", obstacle="another"}
        values: _x4 0x3 stale
      - series: plimsoll_pair_ready{instance="a"}
        values: _x8 1x9
      - series: plimsoll_pair_set_aside_messages{instance="b"}
        values: 0x7 2x3 0x5
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="PlimsollPairNotReady", instance="a"}', value: 1 }]
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{ labels: '{alertname="PlimsollMessagesSetAside", instance="b"}', value: 1 }]
      - expr: ALERTS{alertstate="firing"}
        eval_time: 13m
        exp_samples: []

  # A schedule leaves out one run after another, and later the runs of another one are refused.
  - interval: 1m
    input_series:
      - series: plimsoll_schedule_skipped_runs{instance="a", topic="reports", schedule="nightly"}
        values: 1 2 3 stale
      - series: plimsoll_schedules_late{instance="a"}
        values: 0x3 1x3
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="PlimsollScheduleSkips"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="PlimsollSchedulesLate"}', value: 1 }]

  # A flow has failed, and becomes a day old after five minutes.
  - interval: 1m
    input_series:
      - series: plimsoll_flows_failed{instance="a"}
        values: 1x3 0x5
      - series: plimsoll_flows_oldest_age_seconds{instance="a"}
        values: 86100+60x9
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="PlimsollFlowsFailed"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="PlimsollFlowOld"}', value: 1 }]

  # One certificate has two weeks and five minutes left, and the other broker has none.
  - interval: 1m
    input_series:
      - series: plimsoll_setup_certificate_end_timestamp_seconds{instance="a"}
        values: 1209900x9
      - series: plimsoll_setup_certificate_end_timestamp_seconds{instance="b"}
        values: 0x9
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: [] }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="PlimsollCertificateExpires", instance="a"}', value: 1 }]
