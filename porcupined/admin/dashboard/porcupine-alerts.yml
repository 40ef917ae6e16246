# SPDX-License-Identifier: GPL-2.0-or-later
# Prometheus alert rules for porcupined. Scrape every node's metrics.listen in a job whose name begins with
# "porcupine", one job for each cluster. Every node reports on the whole cluster, so those alerts are by job.
groups:
  - name: porcupine
    rules:
      - alert: PorcupineNodeDown
        expr: up{job=~"porcupine.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
      - alert: PorcupineAllNodesDown
        expr: max by (job) (up{job=~"porcupine.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} answers."
      - alert: PorcupineNodeCannotServe
        expr: porcupined_cluster_available == 0 and porcupined_cluster_nodes > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot serve all mail; see porcupinectl cluster status."
      - alert: PorcupineShardsUnavailable
        expr: max by (job) (porcupined_cluster_shards_unavailable) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shards have no majority; their users get temporary failures."
      - alert: PorcupineNodeStalled
        expr: porcupined_stalled == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk or a thread of {{ $labels.instance }} makes no progress; /health names it."
      - alert: PorcupineDiskSlow
        expr: porcupined_disk_slow == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is far slower than those of the other nodes, which do its work."
      - alert: PorcupineOutOfService
        expr: max_over_time(porcupined_cluster_out_of_service[2m]) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The requests of {{ $labels.instance }} fail, so other nodes do its work; check its links."
      - alert: PorcupineCannotSend
        expr: porcupined_queue_unreachable_destinations > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot send mail that other nodes can; its log names the cause."
      - alert: PorcupineLinkDown
        expr: porcupined_cluster_peers_relayed > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $value }} nodes only through a third; see porcupinectl cluster status."
      - alert: PorcupineShardsDegraded
        expr: max by (job) (porcupined_cluster_shards_degraded) > 0 unless max by (job) (porcupined_cluster_repairs) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards lack a replica and no repair runs; add a node or free disk space."
      - alert: PorcupineRepairSlow
        expr: max by (job) (porcupined_cluster_shards_degraded) > 0 and max by (job) (porcupined_cluster_repairs) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards still lack a replica after 6 hours; check cluster.copy_rate."
      - alert: PorcupineClusterUnhealthy
        expr: max by (job) (porcupined_cluster_healthy and porcupined_cluster_nodes > 0) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A node of {{ $labels.job }} is down, full or behind; see porcupinectl cluster status."
      - alert: PorcupineHandoverLate
        expr: max by (job) (porcupined_handover_oldest_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Accepted mail has waited {{ $value }} seconds for its recipient's shard."
      - alert: PorcupineBodyMissing
        expr: increase(porcupined_dangling_references_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not find a message's body in another shard; run porcupinectl scrub."
      - alert: PorcupineStoreDamaged
        expr: increase(porcupined_store_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged records; check its disk."
      - alert: PorcupineRecordsUnrepaired
        expr: porcupined_store_unrepaired_records > porcupined_store_lost_records
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged records that it cannot repair yet; run porcupinectl scrub."
      - alert: PorcupineRecordsLost
        expr: porcupined_store_lost_records > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has records without an intact copy; run porcupinectl restore --damaged."
      - alert: PorcupineScrubOverdue
        expr: time() - (porcupined_scrub_due_timestamp_seconds > 0) > 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not ended its scrub in time; see porcupinectl jobs."
      - alert: PorcupineStoreWritesFail
        expr: increase(porcupined_store_failures_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk."
      - alert: PorcupineQueueLarge
        expr: sum by (job) (porcupined_queue_recipients) > 1000
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} recipients wait in the outbound queue; see porcupinectl queue list."
      - alert: PorcupineDeletedMailErased
        expr: increase(porcupined_undelete_erased_total{reason="space"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has erased deleted mail before the end of undelete.period; add disk space."
      - alert: PorcupineJobFailing
        expr: porcupined_jobs_failing > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A background job of {{ $labels.instance }} fails or is stuck; see porcupinectl jobs."
      - alert: PorcupineDaneUnavailable
        expr: porcupined_dane_unavailable > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot validate the DNS root's keys and sends mail without DANE; see its log."
      - alert: PorcupineResolverFailing
        expr: porcupined_resolver_failing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The DNS resolver of {{ $labels.instance }} fails for all domains; see porcupinectl status."
      - alert: PorcupineAccountGuessed
        expr: sum by (job) (increase(porcupined_guesses_refused_total{limit="account"}[10m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Many addresses guess the password of one account; the log's lines \"login deferred\" name it."
      - alert: PorcupineSendingLimit
        expr: sum by (job) (increase(porcupined_smtp_refused_total{reason="sending_limit"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "An account has reached its sending limit and may be stolen; the postmaster's mail names it."
      - alert: PorcupineDirectoryServerDown
        expr: porcupined_directory_servers_down > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use an LDAP server; logins fail if it was the last. See porcupinectl directory check."
      - alert: PorcupineCertificateFailing
        expr: porcupined_certificates_failing > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A certificate cannot be obtained or renewed; see porcupinectl certificate list."
      - alert: PorcupineCertificateExpiring
        expr: (porcupined_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400 and porcupined_certificates_failing > 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "Orders fail, and a certificate expires within a week; see porcupinectl certificate list."
      - alert: PorcupineDirectorySyncFailing
        expr: porcupined_directory_sync_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Changes in the directory do not reach the accounts; see porcupinectl directory sync."
      - alert: PorcupineDirectoryAccountsMissing
        expr: porcupined_directory_missing > 0
        labels: {severity: critical}
        annotations:
          summary: "Many entries are missing from the directory, so nothing is synchronized; see porcupinectl directory sync --dry-run."
      - alert: PorcupineTokensDeferred
        expr: increase(porcupined_token_checks_total{result="deferred"}[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot check tokens with the OpenID provider; see its log."
      - alert: PorcupineMilterDown
        expr: porcupined_milters_down > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A milter of {{ $labels.instance }} is down, so mail is deferred or unfiltered; see porcupinectl status."
      - alert: PorcupineMilterFails
        expr: increase(porcupined_milter_results_total{result="failed"}[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A milter of {{ $labels.instance }} fails on messages; the log's lines \"filter failed\" name it."
      - alert: PorcupineMailHeld
        expr: sum by (job) (increase(porcupined_milter_spam_total{action="held"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A milter has marked submitted mail, which waits for an operator; see porcupinectl queue list."
      - alert: PorcupineTrainingFails
        expr: increase(porcupined_spam_training_total{result="failed"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot train rspamd; the log's lines \"cannot train rspamd\" give the cause."
      - alert: PorcupineDeliverySlow
        expr: rate(porcupined_accept_seconds_sum[5m]) / rate(porcupined_accept_seconds_count[5m]) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes more than a second to acknowledge a message."
