# Prometheus rules for Holdfast. Load this file with "rule_files:"; the thresholds are starting points.
# Each alert has a section in alerts.md. Scrape every node, and give each cluster its own cluster_name.
groups:
  - name: holdfast
    rules:
      # Every node serves the manual. The label "url" is where a browser reaches each node that is up; the last line applies if none is.
      - record: holdfast:node
        expr: |
          label_replace(up{job="holdfast"} == 1, "url", "https://$1:8200", "instance", "(.+?)(:[0-9]+)?")
          or on () label_replace(vector(0), "url", "http://127.0.0.1:8200", "", "")
      # The node to which runbook_url points. A DR secondary comes first, so that the link outlives the primary's site.
      - record: holdfast:manual
        expr: topk(1, (holdfast:node and on (instance) vault_core_replication_dr_secondary == 1) or on () holdfast:node)
      - alert: HoldfastDown
        expr: up{job="holdfast"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is down. To see whether its site still serves, run 'holdfast operator dr status' against the API port of a node that is up"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdown"
      - alert: HoldfastNotScraped
        expr: absent(up{job="holdfast"})
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Prometheus has no target in the job holdfast, so no other rule can fire"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastnotscraped"
      - alert: HoldfastSealed
        expr: vault_core_unsealed == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is sealed: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealed"
      - alert: HoldfastNoActiveNode
        expr: max by (job, cluster, exported_cluster) (vault_core_active + vault_core_fenced) == 0 and max by (job, cluster, exported_cluster) (vault_core_unsealed) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "No node of the cluster {{ or $labels.exported_cluster $labels.cluster }} is active: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastnoactivenode"
      - alert: HoldfastLeadershipUnstable
        expr: increase(vault_core_leadership_lost_count[15m]) > 3 or increase(vault_core_leadership_setup_failed_count[15m]) > 3
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} keeps losing the active role, or failing to take it"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastleadershipunstable"
      # A sealed node, and every node of a fenced cluster, answers the health checks of its load balancer with 503.
      # Keep "for" above the 3m of the last term, so that those responses do not page after an unseal or a rejoin.
      - alert: HoldfastRequestsFailing
        expr: sum without (code, type) (rate(vault_core_response_status_code{type="5xx",code!="501"}[5m])) / sum without (code, type) (rate(vault_core_response_status_code[5m])) > 0.05 and on (instance) (vault_core_unsealed == 1 unless on (job, cluster, exported_cluster) vault_core_fenced == 1) and on (instance) rate(vault_core_response_status_code{type="5xx",code!="501"}[3m]) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of its requests with a server error"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastrequestsfailing"
      - alert: HoldfastCannotUnseal
        expr: vault_seal_can_unseal == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} would stay sealed after a restart: see 'holdfast read sys/seal-backend-status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcannotunseal"
      - alert: HoldfastOnRecoveryKeys
        expr: vault_seal_recovered == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} was unsealed with recovery keys: repair its key service, or configure another"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastonrecoverykeys"
      - alert: HoldfastSealFailing
        expr: vault_seal_healthy == 0
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The seal {{ $labels.seal_wrapper_name }} of {{ $labels.instance }} is failing: check its credentials and its key"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealfailing"
      - alert: HoldfastSealNotWrapped
        expr: vault_seal_fully_wrapped == 0
        for: 30m
        labels: { severity: warn }
        annotations:
          summary: "The root key of {{ $labels.instance }} is not wrapped under the current key of every seal: keep the previous keys"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealnotwrapped"
      - alert: HoldfastSealNotReady
        expr: vault_replication_dr_check{check="seal"} > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "A cluster in the replication set of {{ $labels.instance }} may stay sealed after a restart: see 'holdfast operator dr readiness'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealnotready"
      - alert: HoldfastReplaced
        expr: vault_core_fenced == 1
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is fenced because another cluster was promoted, and has to rejoin: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastreplaced"
      - alert: HoldfastPrimaryUnprotected
        expr: vault_replication_dr_protected == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "No DR secondary of {{ $labels.instance }} is connected and caught up, so a failover would lose writes: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastprimaryunprotected"
      - alert: HoldfastPrimarySilent
        expr: vault_replication_dr_seconds_since_contact > 15
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has had no contact with its primary for {{ $value }} s. The primary or the network is down: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastprimarysilent"
      - alert: HoldfastLinkDown
        expr: vault_replication_dr_connected == 0
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "The DR secondary {{ $labels.instance }} gets no updates: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastlinkdown"
      - alert: HoldfastStandbyBehind
        expr: vault_replication_dr_lag_seconds > 30 unless vault_replication_dr_lag_seconds <= 30 + 2 * vault_replication_dr_snapshot_interval_seconds
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "The DR secondary {{ $labels.instance }} has a replication lag (RPO) of {{ $value }} s: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststandbybehind"
      - alert: HoldfastSourceNeedsKeys
        expr: vault_replication_dr_source_needs_keys == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The warm standby {{ $labels.instance }} gets no updates until the key holders of its source run 'holdfast operator dr source key'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsourceneedskeys"
      - alert: HoldfastStandbyCannotTakeOver
        expr: vault_replication_dr_checks_stop > 0 or vault_replication_dr_can_take_over == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} fails a failover readiness check: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststandbycannottakeover"
      - alert: HoldfastWritesBlocked
        expr: (vault_replication_dr_write_lease_held == 0 or vault_replication_dr_durability_following < vault_replication_dr_durability_required) unless vault_replication_dr_safety_suspended == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because its write lease or synchronous mode lacks a DR secondary: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastwritesblocked"
      - alert: HoldfastSafetySuspended
        expr: vault_replication_dr_safety_suspended == 1
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "Synchronous mode and the write lease of {{ $labels.instance }} are still suspended"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsafetysuspended"
      - alert: HoldfastAutoFailover
        expr: vault_replication_dr_seconds_since_auto_failover >= 0 < 3600
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} took over automatically, and revoked credentials may be valid again: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastautofailover"
      - alert: HoldfastAutoFailoverNotArmed
        expr: vault_replication_dr_auto_failover_armed == 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "Automatic failover is not armed on {{ $labels.instance }}: see 'holdfast operator dr auto-failover status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastautofailovernotarmed"
      - alert: HoldfastWitnessUnreachable
        expr: vault_replication_dr_witness_reachable == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot use the witness, so the loss of either cluster would be an outage: run 'holdfast operator dr doctor'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastwitnessunreachable"
      - alert: HoldfastHookFailing
        expr: vault_replication_hook_failing == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The hook {{ $labels.hook }} of {{ $labels.instance }} is failing, so clients may not reach the primary: see 'holdfast operator dr hooks status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfasthookfailing"
      - alert: HoldfastSecondaryTooOld
        expr: vault_replication_dr_check{check="version"} == 2
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "A DR secondary in the replication set of {{ $labels.instance }} runs a version too old to serve all data: see 'holdfast operator dr readiness'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsecondarytooold"
      - alert: HoldfastPluginBinaryUnusable
        expr: vault_plugin_unusable_binaries > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot run {{ $value }} registered plugins, whose mounts are unavailable while it is active: see 'holdfast operator dr readiness'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastpluginbinaryunusable"
      - alert: HoldfastPerformanceLinkDown
        expr: vault_replication_performance_connected == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The performance secondary {{ $labels.instance }} has no link to its primary: it refuses shared writes and serves stale data"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancelinkdown"
      - alert: HoldfastPerformanceSecondaryBehind
        expr: vault_replication_performance_lag_seconds > 30
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "The shared data of {{ $labels.instance }} is up to {{ $value }} s old"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancesecondarybehind"
      - alert: HoldfastPerformanceResync
        expr: vault_replication_performance_partial == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is still resynchronizing its shared data: see 'holdfast read sys/replication/performance/status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformanceresync"
      - alert: HoldfastPerformancePrimaryFenced
        expr: vault_replication_performance_fenced == 1
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is fenced because a performance secondary was promoted: rejoin it with update-primary"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformanceprimaryfenced"
      - alert: HoldfastPerformanceStrandedWrites
        expr: vault_replication_performance_stranded_sets > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} keeps shared writes that its primary lacks: put them back, then drop the stranded set"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancestrandedwrites"
      - alert: HoldfastPerformanceFilterUndecided
        expr: vault_replication_performance_undecided_filters > 0
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} withholds data from a secondary, because it may have lost a paths filter: write or delete that filter"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancefilterundecided"
      - alert: HoldfastPerformancePurgePending
        expr: vault_replication_performance_purge_pending > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} still has the data of a filtered mount on disk"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancepurgepending"
      - alert: HoldfastPerformanceMountConflict
        expr: vault_replication_performance_check{check="mounts"} > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "A local mount of {{ $labels.instance }} hides a shared one: see 'holdfast operator performance readiness'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancemountconflict"
      - alert: HoldfastRaftNoQuorum
        expr: vault_raft_quorum == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot reach a quorum of its Raft cluster: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnoquorum"
      - alert: HoldfastIsolatedCopy
        expr: vault_storage_isolated == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is an isolated copy: it has no replication and no backups"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastisolatedcopy"
      - alert: HoldfastRaftNoFailureTolerance
        expr: vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 1 and on (instance) vault_core_active == 1
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The Raft cluster of {{ $labels.instance }} cannot lose another voter: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnofailuretolerance"
      - alert: HoldfastRaftNodeUnhealthy
        expr: vault_autopilot_healthy == 0 and on (instance) vault_core_active == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "A node in the Raft cluster of {{ $labels.instance }} is unhealthy: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnodeunhealthy"
      - alert: HoldfastRaftNodeDamaged
        expr: vault_autopilot_node_damaged == 1 and on (instance) vault_core_active == 1
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "The Raft node {{ $labels.node_id }} has damaged data: see 'holdfast operator raft autopilot state'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnodedamaged"
      - alert: HoldfastProcessCrashing
        expr: increase(vault_raft_etcd_restarts[15m]) > 0 or increase(vault_core_worker_failures[15m]) > 0
        labels: { severity: warn }
        annotations:
          summary: "The etcd or a request worker of {{ $labels.instance }} has crashed: see its log"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastprocesscrashing"
      - alert: HoldfastNodeUnfit
        expr: vault_core_unfit == 1
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is unfit to serve clients: {{ $labels.cause }}"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastnodeunfit"
      - alert: HoldfastAuditFailing
        expr: increase(vault_audit_log_request_failure[5m]) > 0 or increase(vault_audit_log_response_failure[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: "Requests to {{ $labels.instance }} fail because no audit device logs them"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastauditfailing"
      - alert: HoldfastAuditDeviceFailing
        expr: increase(vault_audit_sink_failure[5m]) > 0
        labels: { severity: warn }
        annotations:
          summary: "An audit device of {{ $labels.instance }} is missing entries: the log names it"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastauditdevicefailing"
      - alert: HoldfastAuditDiskFilling
        expr: vault_audit_disk_free_bytes < 5e9 and vault_audit_disk_free_bytes / vault_audit_disk_size_bytes < 0.15
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The disk of the audit log of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastauditdiskfilling"
      - alert: HoldfastManyLeases
        expr: vault_expire_num_leases > 100000
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} leases: look for a client that logs in for every request"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastmanyleases"
      - alert: HoldfastUpkeepFailing
        expr: vault_expire_num_irrevocable_leases > 0 or increase(holdfast_database_upkeep_failures[15m]) > 0 or increase(holdfast_ldap_upkeep_failures[15m]) > 0 or increase(holdfast_aws_upkeep_failures[15m]) > 0
        for: 20m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot revoke or rotate credentials in an external system"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastupkeepfailing"
      - alert: HoldfastOnCallTokenRenewalDue
        expr: holdfast_on_call_token_expiry_time - time() < 7 * 86400 >= 86400
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "The last on-call token of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}: replace it"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastoncalltokenrenewaldue"
      - alert: HoldfastOnCallTokenExpiring
        expr: holdfast_on_call_token_expiry_time - time() < 86400
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The last on-call token of {{ $labels.instance }} expires within a day, has expired or was revoked: a failover needs a valid one"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastoncalltokenexpiring"
      # Leaves out short-lived certificates: those with at most two days left, or replaced in the last two weeks.
      - alert: HoldfastCertificateRenewalDue
        expr: holdfast_listener_certificate_expiry_time - time() < 21 * 86400 > 2 * 86400 unless changes(holdfast_listener_certificate_expiry_time[14d]) > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "The TLS certificate of the listener {{ $labels.address }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcertificaterenewaldue"
      - alert: HoldfastCertificateExpiring
        expr: holdfast_listener_certificate_expiry_time - time() < 86400
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The TLS certificate of the listener {{ $labels.address }} of {{ $labels.instance }} expires within a day, or has expired"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcertificateexpiring"
      - alert: HoldfastReloadFailed
        expr: holdfast_config_reload_failed == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The last reload of {{ $labels.instance }} failed: it runs with its earlier settings, and may not start again"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastreloadfailed"
      - alert: HoldfastRestartPending
        expr: holdfast_config_pending_restart > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "A changed setting of {{ $labels.instance }} waits for a restart"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastrestartpending"
      - alert: HoldfastRegistrationFailing
        expr: holdfast_service_registration_healthy == 0
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "Kubernetes or Consul does not accept the state of {{ $labels.instance }}: clients may reach the wrong node"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastregistrationfailing"
      - alert: HoldfastFewFileDescriptors
        expr: process_open_fds{job="holdfast"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is near its limit of open files"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastfewfiledescriptors"
      - alert: HoldfastStorageUnreachable
        expr: vault_storage_reachable == 0 unless vault_raft_quorum == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot read its storage: see 'holdfast status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststorageunreachable"
      - alert: HoldfastDiskFilling
        expr: vault_storage_disk_free_bytes < 5e9 and vault_storage_disk_free_bytes / vault_storage_disk_size_bytes < 0.15
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdiskfilling"
      - alert: HoldfastDiskFull
        expr: vault_storage_disk_full == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} has no room for writes"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdiskfull"
      - alert: HoldfastStorageReadOnly
        expr: increase(vault_storage_writes_refused[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its storage is full or read-only"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststoragereadonly"
      - alert: HoldfastDataDamaged
        expr: vault_storage_damaged == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has damaged data that no copy has repaired"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdatadamaged"
      - alert: HoldfastDataRepaired
        expr: increase(vault_storage_repaired_entries[1h]) > 0
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged entries: its disk is suspect"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdatarepaired"
      - alert: HoldfastScrubOverdue
        expr: vault_storage_scrub_age_seconds > 172800
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has not completed a scrub for two days"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastscruboverdue"
      - alert: HoldfastWritesLost
        expr: vault_storage_lost_records > 0
        labels: { severity: page }
        annotations:
          summary: "The storage of {{ $labels.instance }} has lost {{ $value }} acknowledged writes"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastwriteslost"
      - alert: HoldfastStorageNearLimit
        expr: vault_etcd_used_bytes / vault_etcd_limit_bytes > 0.8 or vault_etcd_nospace_alarm == 1
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The storage of {{ $labels.instance }} is near its size limit: delete data or retain less WAL; on Raft, look for failed etcd maintenance in the log"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststoragenearlimit"
      - alert: HoldfastEtcdCorrupt
        expr: vault_etcd_corrupt_alarm == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The etcd cluster of {{ $labels.instance }} has raised its CORRUPT alarm, and refuses requests"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastetcdcorrupt"
      - alert: HoldfastBackupFailing
        expr: holdfast_backup_failing == 1 or holdfast_backup_destination_unknown == 1
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} or its restore test is failing: run 'holdfast operator dr status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupfailing"
      - alert: HoldfastBackupWindowShrunk
        expr: holdfast_backup_window_shrunk == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} has lost part of its recovery window: see 'holdfast operator dr backup status'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupwindowshrunk"
      - alert: HoldfastBackupNotShared
        expr: holdfast_backup_window_nodes_without_access > 0 unless holdfast_backup_destination_unknown == 1
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: "{{ $value }} nodes cannot read the backup {{ $labels.name }}: an election or a failover would lose its recovery window"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupnotshared"
      - alert: HoldfastBackupAccessUnknown
        expr: holdfast_backup_window_any_node_seconds == -1 and holdfast_backup_window_seconds >= 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "It is unknown whether every node can read the backup {{ $labels.name }}: 'holdfast operator dr backup status' names the nodes"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupaccessunknown"
      - alert: HoldfastBackupNeedsOldKeys
        expr: holdfast_backup_window_needs_old_keys == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} lacks the last rekey: keep the old key shares, and run 'holdfast operator dr backup run'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupneedsoldkeys"
      - alert: HoldfastBackupProofStale
        expr: holdfast_backup_proof_overdue == 1
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} has not passed a restore test for two intervals: run 'holdfast operator dr backup verify'"
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupproofstale"
