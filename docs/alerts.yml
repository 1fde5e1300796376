# Alerts for Prometheus: one rule for each thing that should wake somebody. Change the times to what your service needs.
# The rules are tested by docs/alerts.test.yml: promtool test rules docs/alerts.test.yml
groups:
  - name: plimsoll
    rules:
      - alert: PlimsollDown
        expr: up{job="plimsoll"} == 0
        for: 1m
        annotations:
          summary: The broker {{ $labels.instance }} does not answer.
          action: Look at its last printed lines and its exit code (docs/operations.md, "Exit codes").

      - alert: PlimsollNotReady
        expr: plimsoll_ready == 0 unless plimsoll_standby == 1
        for: 5m
        annotations:
          summary: The broker {{ $labels.instance }} runs, but takes no requests.
          action: Its address /readyz says why. A start that reads much data says how far it is.

      - alert: PlimsollStandbyWithoutStore
        expr: plimsoll_standby_store_unavailable == 1
        for: 5m
        annotations:
          summary: The standby {{ $labels.instance }} could not take over, because its store is empty or can't be read.
          action: Run plimsoll doctor with the address of the store on that machine (docs/stores.md).

      # The labels of these metrics change with the state, which would begin the five minutes anew.
      - alert: PlimsollPairNotReady
        expr: min by (instance) (plimsoll_pair_ready) == 0
        for: 5m
        annotations:
          summary: The pair of {{ $labels.instance }} has no standby that could take over now.
          action: Run plimsoll status, which says why (docs/pair.md).

      - alert: PlimsollPairCannotReplicate
        expr: count by (instance) (plimsoll_pair_promise_covers_durable{state=~"without-store|refusing|alone"}) > 0
        for: 1m
        annotations:
          summary: The pair of {{ $labels.instance }} lacks its store, so it refuses requests or is one fault away from that.
          action: Run plimsoll status, which says what to do (docs/pair.md).

      # A change of one machine after the other takes some minutes.
      - alert: PlimsollPairDiffers
        expr: max by (instance) (plimsoll_pair_differences) > 0
        for: 10m
        annotations:
          summary: The machines of the pair of {{ $labels.instance }} have different settings, users or certificates.
          action: Run plimsoll status, which lists them. Give both the same, or run plimsoll pair accept (docs/pair.md).

      - alert: PlimsollMessagesSetAside
        expr: max by (instance) (plimsoll_pair_set_aside_messages) > 0
        annotations:
          summary: A takeover has left messages behind that only {{ $labels.instance }} has.
          action: There, run plimsoll set-aside import or discard (docs/pair.md, "Messages that were set aside").

      - alert: PlimsollDiskFull
        expr: plimsoll_disk_alert_level == 2
        annotations:
          summary: The disk of {{ $labels.instance }} is full, and publishing is refused.
          action: Make room. Publishing goes on by itself (docs/operations.md, "A full disk").

      - alert: PlimsollDiskNearlyFull
        expr: plimsoll_disk_alert_level == 1
        for: 10m
        annotations:
          summary: Less than 10 % of the disk of {{ $labels.instance }} is free.
          action: Make room, or keep fewer messages (plimsoll topic alter TOPIC --retain-age 7d).

      - alert: PlimsollCopyLost
        expr: plimsoll_copy_complete == 0
        for: 10m
        annotations:
          summary: The copy {{ $labels.directory }} of {{ $labels.instance }} is not complete.
          action: The last line COPY_LOST or COPY_LEFT_OUT of the broker says why (docs/copies.md).

      - alert: PlimsollStoreGrows
        expr: plimsoll_copy_refuses_deletions == 1
        for: 10m
        annotations:
          summary: The store {{ $labels.directory }} of {{ $labels.instance }} refuses deletions, so it grows.
          action: The last line COPY_GROWS of the broker says why. Allow s3:DeleteObject (docs/stores.md).

      - alert: PlimsollDamage
        expr: plimsoll_scrub_damaged_segments > 0 or plimsoll_quarantined_topics > 0
        annotations:
          summary: Messages on {{ $labels.instance }} are damaged.
          action: See docs/repair.md, "The scrub". Check the device too.

      - alert: PlimsollSlowForces
        expr: histogram_quantile(0.99, rate(plimsoll_force_seconds_bucket[5m])) > 0.5
        for: 10m
        annotations:
          summary: Forces on {{ $labels.instance }} take longer than half a second, so every DURABLE reply does.
          action: Look at the device, and at what else writes to it.

      - alert: PlimsollConsumerBehind
        expr: |
          (plimsoll_group_oldest_message_age_seconds > 900 unless on (instance, topic, group) plimsoll_group_paused == 1)
          or (plimsoll_queue_oldest_message_age_seconds > 900 unless on (instance, topic, queue) plimsoll_queue_paused == 1)
        for: 5m
        annotations:
          summary: A message in topic {{ $labels.topic }} has waited longer than 15 minutes for {{ $labels.group }}{{ $labels.queue }}.
          action: See whether its consumers run, and who has what (plimsoll queue pending QUEUE --topic TOPIC).

      # Flink keeps a transaction open from one checkpoint to the next. Choose a longer time than that.
      - alert: PlimsollTransactionOpen
        expr: plimsoll_oldest_kafka_transaction_age_seconds > 300
        annotations:
          summary: Readers wait for the transaction of {{ $labels.id }}, which began {{ $value | humanizeDuration }} ago.
          action: Restart its producer, or abort it (docs/kafka-transactions.md, "Open transactions").

      - alert: PlimsollTransactionsTimeOut
        expr: increase(plimsoll_kafka_transactions_timed_out_total[10m]) > 0
        annotations:
          summary: The broker {{ $labels.instance }} has aborted a transaction at its timeout.
          action: Its line TRANSACTION_ABORTED names the producer. See whether that runs, or raise its transaction.timeout.ms.

      - alert: PlimsollPauseForgotten
        expr: plimsoll_group_paused == 1 or plimsoll_queue_paused == 1
        for: 1d
        annotations:
          summary: "{{ $labels.group }}{{ $labels.queue }} of topic {{ $labels.topic }} is paused for a day."
          action: Let it go on (plimsoll queue resume GROUP --topic TOPIC).

      - alert: PlimsollDeadLetters
        expr: increase(plimsoll_queue_dead_letters_total[10m]) > 0
        annotations:
          summary: Messages of work queue {{ $labels.queue }} in topic {{ $labels.topic }} have failed too often.
          action: Find out why, then give them back to this queue (plimsoll queue retry QUEUE --topic TOPIC --all).

      - alert: PlimsollSchedulesLate
        expr: plimsoll_schedules_late > 0 or plimsoll_schedules_damaged == 1
        for: 2m
        annotations:
          summary: The broker {{ $labels.instance }} can't publish the runs of some schedules.
          action: See why (plimsoll schedule list).

      - alert: PlimsollScheduleSkips
        expr: plimsoll_schedule_skipped_runs >= 3
        annotations:
          summary: Schedule {{ $labels.schedule }} of topic {{ $labels.topic }} leaves out runs, because its last job is unfinished.
          action: See which job that is (plimsoll schedule list), and finish or cancel it.

      - alert: PlimsollFlowsFailed
        expr: plimsoll_flows_failed > 0 or plimsoll_flows_late > 0 or plimsoll_flows_damaged == 1
        for: 2m
        annotations:
          summary: The follow-ups of some flows of the broker {{ $labels.instance }} will not come without help.
          action: See why (plimsoll flow list).

      - alert: PlimsollFlowOld
        expr: plimsoll_flows_oldest_age_seconds > 86400
        annotations:
          summary: A flow of the broker {{ $labels.instance }} has not ended after a day.
          action: See whether it is still open, or which jobs it waits for (plimsoll flow list).

      - alert: PlimsollTooManyConnections
        expr: increase(plimsoll_refused_total{code="TOO_MANY_CONNECTIONS"}[5m]) > 0
        annotations:
          summary: Clients can't connect to {{ $labels.instance }}, because too many are connected.
          action: See whether a client leaves connections open, or raise --max-connections.

      - alert: PlimsollLimitReached
        expr: plimsoll_limit_reached{limit!="connections"} == 1
        for: 2m
        annotations:
          summary: The broker {{ $labels.instance }} refuses requests for the limit "{{ $labels.limit }}".
          action: Its line LIMIT_REACHED names the setting, and says what helps.

      - alert: PlimsollProducersForgotten
        expr: increase(plimsoll_forgotten_producers_total[10m]) > 0
        annotations:
          summary: The broker {{ $labels.instance }} forgets producers for lack of memory, so a repeated publish can be stored twice.
          action: Lower dedup-sequences, dedup-texts or dedup-age, or raise --memory (docs/memory.md).

      - alert: PlimsollDescriptors
        expr: process_open_fds{job="plimsoll"} / process_max_fds > 0.9
        for: 5m
        annotations:
          summary: The broker {{ $labels.instance }} has nearly no descriptors left.
          action: Raise the limit (ulimit -n, or LimitNOFILE= in its systemd unit).

      - alert: PlimsollCertificateExpires
        expr: (plimsoll_setup_certificate_end_timestamp_seconds > 0) - time() < 14 * 86400
        annotations:
          summary: The certificate of {{ $labels.instance }} expires within two weeks.
          action: Renew the file of --tls-cert. If that is done, look for CONFIG_REFUSED in the broker's output.
