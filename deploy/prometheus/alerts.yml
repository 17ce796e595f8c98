# Alerts for kvd: see docs/monitoring.md.
#
# severity "critical": not all clients are served, or data is in danger. "warning": all are served, and somebody has to do
# something. Each cluster is a job of its own, whose name begins with "kvd". `kvcli status` says more of each cause, and what to do.
groups:
  - name: kvd
    rules:
      - alert: KvdUnavailable
        expr: max by (job) (kvd_leader_known) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader: nothing can be read or written"
          description: Start the nodes that are down, or mend the network between them. A majority has to be there.

      - alert: KvdNoMetrics
        # Prometheus cannot tell a node that is down from one that refuses its password: `up` is 0 in both cases.
        expr: max by (job) (up{job=~"kvd.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} gives Prometheus its metrics: all are down, or none lets Prometheus in"
          description: See what kvcli status says. If the cluster is well, mend the name and password of Prometheus; else start the nodes.

      - alert: KvdNoSpareNode
        expr: max by (job) (kvd_failures_tolerated) == 0 and count by (job) (up{job=~"kvd.*"}) > 2
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} can write nothing when one more node fails"
          description: Start the nodes that are down, or replace them with kvcli replace.

      - alert: KvdNodeDown
        expr: up{job=~"kvd.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} is down, or does not let Prometheus in"
          description: >
            See what kvcli status says. If the node is down, start it again, or replace it with kvcli replace if its disk is lost;
            else mend the name and password of Prometheus.

      - alert: KvdNodeLags
        # A member that is down lags, too, and has an alert of its own.
        expr: kvd_member_lag_entries > 1000 and on (job, member) max by (job, member) (kvd_member_reachable) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.job }} has been behind for 10 minutes"
          description: Its disk or its network is too slow for what is written.

      - alert: KvdStandbyBehind
        expr: max by (job, member) (kvd_standby_lag_seconds) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The standby {{ $labels.member }} of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: A takeover would lose the writes of that time. Check the standby, and the link between the sites.

      - alert: KvdLowSpace
        expr: kvd_low_space == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has no space left on its disk"
          description: Free some space, or remove keys. Writes that make the data grow are refused while the leader or a majority has no space.

      - alert: KvdDiskNearlyFull
        # Of what is free or kvd's own, less than 15 % is free; or less than 1 GiB.
        expr: kvd_disk_free_bytes < clamp_min(0.15 * (kvd_disk_free_bytes + kvd_data_file_bytes + kvd_log_file_bytes), 1073741824)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has only {{ $value | humanize1024 }}B left on its disk"
          description: Free some space, or remove keys, before writes are refused.

      - alert: KvdDataNearLimit
        expr: kvd_data_bytes > 0.8 * kvd_data_limit_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The data of {{ $labels.instance }} of {{ $labels.job }} has nearly reached its limit"
          description: Remove keys, or raise maxmemory or data-map-size on all nodes, before writes are refused.

      - alert: KvdDataDiffers
        expr: max by (job, member) (kvd_member_differs) == 1
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.job }} holds other data than the others"
          description: Replace it with kvcli replace.

      - alert: KvdDamagedDisk
        expr: kvd_damaged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has found damage on its disk, or its files were deleted"
          description: kvcli status says what it is. If files were deleted, do not stop the node before kvcli backup has saved the data. Then replace it with kvcli replace.

      - alert: KvdDiskRepaired
        expr: kvd_recent_repairs > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} had to repair its files"
          description: Check its disk. After three repairs in 24 hours, the node stops at the next damage.

      - alert: KvdClockSkew
        expr: max by (job, member) (abs(kvd_member_clock_skew_seconds)) > 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of node {{ $labels.member }} of {{ $labels.job }} is {{ $value | humanizeDuration }} away from those of the others"
          description: Set the clock of its machine.

      - alert: KvdNoBackup
        # Prometheus remembers backups over restarts of all nodes. A cluster that it has known for less than a day has time.
        expr: >
          max by (job) (max_over_time(kvd_last_backup_timestamp_seconds[26h])) < time() - 26 * 3600
          and max by (job) (max_over_time(kvd_last_backup_timestamp_seconds[1h] offset 25h)) >= 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} was not backed up for 26 hours"
          description: Look at the job that runs kvcli backup.

      - alert: KvdArchiveBehind
        # Only the node that the archive asks has the metric, and forgets it at a restart. Prometheus remembers it for a day.
        expr: time() - (max by (job) (max_over_time(kvd_archive_timestamp_seconds[24h])) > 0) > 300
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: Look at the output of kvcli archive, and at its disk.

      - alert: KvdBucketBehind
        # It also fires until the archive's first backup is in the bucket.
        expr: time() - (max by (job) (max_over_time(kvd_offsite_archive_timestamp_seconds[24h])) > 0) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} in object storage is more than five minutes behind"
          description: Look at the output of kvcli archive. Its files pile up on its disk until they are uploaded.

      - alert: KvdNoOffsiteBackup
        # Only for clusters that have tried an upload. Prometheus remembers that for a week, if all nodes restart.
        expr: time() - (max by (job) (max_over_time(kvd_offsite_backup_timestamp_seconds[7d])) > 0) > 26 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Object storage has no backup of {{ $labels.job }} from the last 26 hours"
          description: Look at the output of kvd-backup, kvcli upload or kvcli archive.

      - alert: KvdCertificateEnds
        # A tenth of its time is left.
        expr: kvd_certificate_end_timestamp_seconds - time() < 0.1 * kvd_certificate_lifetime_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} of {{ $labels.job }} ends soon, or has ended"
          description: Renew it, or its CA. kvcli status says which one, and names its setting.

      - alert: KvdCaEnds
        # A tenth of its time is left, or 9 days.
        expr: kvd_ca_end_timestamp_seconds - time() < clamp_min(0.1 * kvd_ca_lifetime_seconds, 9 * 86400)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A CA of {{ $labels.instance }} of {{ $labels.job }} ends soon, or has ended"
          description: Renew it on all nodes, gateways and clients. kvcli status names its setting.

      - alert: KvdCertificateExpired
        expr: kvd_certificate_end_timestamp_seconds < time()
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} of {{ $labels.job }}, or its CA, has expired"
          description: No new TLS connection can be made. Renew it before any node restarts.

      - alert: KvdRefusesClients
        expr: increase(kvd_connections_refused_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has refused clients, because there are too many"
          description: See who is connected (CLIENT LIST), or raise max-clients.

      - alert: KvdSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(kvd_write_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred writes to {{ $labels.job }} takes {{ $value | humanizeDuration }} or more"
          description: Run kvcli top, which names the cause.

      - alert: KvdSlowDisk
        expr: histogram_quantile(0.5, rate(kvd_stage_duration_seconds_bucket{stage="sync"}[5m])) > 0.025
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A sync at {{ $labels.instance }} of {{ $labels.job }} takes {{ $value | humanizeDuration }}"
          description: Give the node a faster disk, or one of its own. Writes wait as soon as a majority is slow.

      - alert: KvdQueueWaits
        # Of the lists and consumer groups that the setting `queues` names. Sorted sets mostly hold jobs whose time has not come.
        expr: >
          min by (job, database, key) (kvd_queue_length) > 0
          unless max by (job, database, key) (delta(kvd_queue_length[5m])) < 0
          unless max by (job, database, key) (kvd_queue_is_sorted) == 1
          unless max by (job, database, key) (kvd_queue_group_lag)
          or
          min by (job, database, key, group) (kvd_queue_group_lag) > 0
          unless max by (job, database, key, group) (delta(kvd_queue_group_lag[5m])) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} jobs wait{{ with $labels.group }} for the group {{ . }}{{ end }} in {{ $labels.key }},
            database {{ $labels.database }} of {{ $labels.job }}, and they do not get fewer
          description: See whether its workers run, and start more of them.

      - alert: KvdEntryStaysPending
        # A busy group always has pending entries, so their age counts and not their number.
        expr: min by (job, database, key, group) (kvd_queue_group_idle_seconds) > 14 * 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} of {{ $labels.key }}, database {{ $labels.database }} of {{ $labels.job }}, leaves an entry pending"
          description: XPENDING names its consumer. If that has died, let another one take its entries with XAUTOCLAIM.
