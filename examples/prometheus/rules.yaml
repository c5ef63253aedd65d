# Alerting rules for the file that `metrics.textfile` names. Add this file to `rule_files` of Prometheus.
# The durations assume a timer that runs every minute.
groups:
  - name: quorate
    rules:
      - alert: QuorateQuorumLost
        expr: >-
          quorate_quorum_held == 0
          or max without (urgency) (quorate_urgency{urgency="clientsAffected"} == 1)
          unless quorate_writes_refused == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.service }} has lost its quorum, or may have. Run `quorate status`."
      - alert: QuorateWritesRefused
        expr: quorate_writes_refused == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.service }} refuses writes. `quorate status` prints the commands that help."
      - alert: QuorateUnstable
        expr: quorate_unstable == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.service }} has had too many elections or exits. Run `quorate status`."
      - alert: QuorateMemberDown
        expr: >-
          quorate_voters - quorate_voters_healthy - (quorate_voters_in_maintenance or 0 * quorate_voters) > 0
          and quorate_quorum_held == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.service }} has {{ $value }} unhealthy voter(s). Run `quorate status`."
      - alert: QuorateHostUnmanageable
        expr: quorate_node_manageable == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} cannot be managed. Run `quorate hosts`."
      - alert: QuorateChangeFailing
        # The runs between two attempts do not fail, so this rule counts the failures over a period.
        expr: increase(quorate_runs_total{outcome="failed"}[30m]) > 1.5
        labels: { severity: warning }
        annotations:
          summary: "A change of {{ $labels.service }} keeps failing. Run `quorate journal`."
      - alert: QuorateChangeBlocked
        # A pause within its time does not count, because it needs no operator.
        expr: quorate_refused == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A change of {{ $labels.service }} is blocked. Run `quorate plan`. ({{ $labels.rule }})"
      - alert: QuorateCertificateExpiring
        # With `options.tls.issue`, choose a time below `renewBefore`.
        expr: quorate_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.use }} certificate on {{ $labels.node }} expires within 14 days. Run `quorate certs`."
      - alert: QuorateBackupFailing
        # Backups do not count in quorate_runs_total.
        expr: quorate_backup_problems > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A backup or a copy of {{ $labels.service }} has failed or is overdue. Run `quorate status`."
      - alert: QuorateNoSpareReady
        expr: quorate_spares_ready == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "No spare could replace the next dead member of {{ $labels.service }}. Run `quorate status`."
      - alert: QuorateProtectionBroken
        # The two rules above cover backups, copies and the last spare.
        expr: >-
          quorate_protection_broken{protection!~"backups|copies|spares"} == 1
          or (quorate_protection_broken{protection="spares"} == 1 and ignoring (protection) quorate_spares_ready > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A protection of {{ $labels.service }} does not work: {{ $labels.protection }}. Run `quorate status`."
      - alert: QuorateConfigBroken
        expr: quorate_config_broken == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.config }}, its playbook or its plugin does not load. Run `quorate validate`."
      - alert: QuorateNotRunning
        # This is longer than `policy.deadline`, because the file is written only when a run ends.
        expr: time() - quorate_run_timestamp_seconds > 15 * 60
        labels: { severity: warning }
        annotations:
          summary: "No run has checked {{ $labels.service }} for 15 minutes. Run `quorate schedule show`."
      - alert: QuorateMetricsMissing
        expr: absent(quorate_build_info)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus has no metrics from Quorate. Check `metrics.textfile` and node_exporter."
