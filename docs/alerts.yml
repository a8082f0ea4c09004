# Prometheus rules for Holdfast. Load this file with "rule_files:"; the thresholds are starting points.
# Each alert has a section in alerts.md. Scrape every node, and give each cluster its own cluster_name.
# Keep the rules in one group and in this order: a cause comes before the alerts that it hides.
# "npm run generate" generates this file from api/src/conditions.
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
      # The cluster and the replication set of each node, also while it is down or sealed.
      - record: holdfast:member
        expr: holdfast_node_info or on (job, instance) (last_over_time(holdfast:member[1h]) and on (job, instance) up)
      # The nodes of the clusters that have no active node, in replication sets of at most two clusters.
      - record: holdfast:stopped
        expr: holdfast:member unless on (dr_cluster) (holdfast:member and on (instance) (vault_core_active + vault_core_fenced) > 0) unless on (dr_set) count by (dr_set) (count by (dr_set, dr_cluster) (holdfast:member)) > 2
      # A certificate that has expired keeps Prometheus from scraping its node, so its last value stays.
      - record: holdfast:certificate_expiry
        expr: holdfast_listener_certificate_expiry_time or on (job, instance) (holdfast:certificate_expiry < time() + 60 and on (job, instance) up == 0)
      # The active node of each primary that serves, with its epoch.
      - record: holdfast:serving
        expr: holdfast:member * on (job, instance) group_left () (vault_replication_dr_serving_epoch > 0)
      - alert: HoldfastSplitBrain
        expr: bottomk by (dr_set) (1, holdfast:serving) and on (dr_set) count by (dr_set) (count by (dr_set, dr_cluster) (holdfast:serving)) > 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "Split brain: {{ $labels.instance }} and another primary both accept writes: run 'holdfast operator dr status -brief'"
          condition: split-brain
          next_step: "Ask the status first, which compares the epochs. Demote the cluster of {{ $labels.instance }}, the former primary. It keeps its writes, and can then rejoin."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsplitbrain"
      - record: holdfast:cause
        labels: { cause: SplitBrain }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastSplitBrain",alertstate="firing"} or (ALERTS{alertname="HoldfastSplitBrain",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastSplitBrain",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastFailoverPending
        expr: (vault_replication_dr_seconds_since_contact > 15 unless on (instance) (holdfast:member and on (dr_set) holdfast:serving)) and on (instance) vault_replication_dr_auto_failover_armed == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has lost its primary, and has not taken over yet: run 'holdfast operator dr status -brief'"
          condition: failover-pending
          next_step: "The cluster of {{ $labels.instance }} has not taken over, so the primary may still serve and renew its lease at the witness. Check the link before any failover."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastfailoverpending"
      - record: holdfast:cause
        labels: { cause: FailoverPending }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastFailoverPending",alertstate="firing"} or (ALERTS{alertname="HoldfastFailoverPending",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastFailoverPending",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastAutoFailover
        expr: vault_replication_dr_seconds_since_auto_failover >= 0 < 3600
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} took over automatically, and revoked credentials may be valid again: run 'holdfast operator dr status -brief'"
          condition: auto-failover
          next_step: "Start and unseal the servers of the other cluster, or repair their network. It rejoins by itself."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastautofailover"
      - record: holdfast:cause
        labels: { cause: AutoFailover }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) ALERTS{alertname="HoldfastAutoFailover",alertstate="firing"})
      - alert: HoldfastReplaced
        expr: |
          (vault_core_fenced == 1 unless on (instance) vault_core_copy == 1)
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"AutoFailover"})
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is fenced because another cluster was promoted, and has to rejoin: run 'holdfast operator dr status -brief'"
          condition: fenced
          next_step: "Rejoin it as a DR secondary. Its unreplicated writes are saved."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastreplaced"
      - record: holdfast:cause
        labels: { cause: Replaced }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastReplaced",alertstate="firing"} or (ALERTS{alertname="HoldfastReplaced",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastReplaced",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastFormerPrimaryAway
        expr: |
          (vault_replication_dr_former_primary_away_seconds >= 0 < 3600)
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|Replaced"})
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} took over, and the former primary has not rejoined yet: run 'holdfast operator dr status -brief'"
          condition: old-primary-away
          next_step: "Start and unseal the servers of the other cluster, or repair their network. Keep clients away from it, and check again."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastformerprimaryaway"
      - record: holdfast:cause
        labels: { cause: FormerPrimaryAway }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) ALERTS{alertname="HoldfastFormerPrimaryAway",alertstate="firing"})
      - alert: HoldfastWritesBlocked
        expr: |
          ((vault_replication_dr_write_lease_held == 0 or vault_replication_dr_durability_following < vault_replication_dr_durability_required) unless vault_replication_dr_safety_suspended == 1 unless on (instance) vault_core_fenced == 1)
          unless on (instance) (holdfast:cause{cause=~"SplitBrain|Replaced"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"SplitBrain|Replaced"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway"} unless on (dr_cluster) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway"})
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because its write lease or synchronous mode lacks a DR secondary: run 'holdfast operator dr status -brief'"
          condition: writes-blocked
          next_step: "Bring back the DR secondary or its link. If that takes too long and it was not promoted, suspend the requirement as the runbook describes."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastwritesblocked"
      - record: holdfast:cause
        labels: { cause: WritesBlocked }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastWritesBlocked",alertstate="firing"} or (ALERTS{alertname="HoldfastWritesBlocked",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastWritesBlocked",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastSecondaryDown
        expr: |
          ((holdfast:member unless on (dr_cluster) (holdfast:member and on (instance) up == 1)) and on (dr_set) (holdfast:serving and on (instance) vault_replication_dr_check{check="link"} > 0))
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FormerPrimaryAway|WritesBlocked"})
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} and all other nodes of its DR secondary are down: run 'holdfast operator dr status -brief'"
          condition: secondary-down
          next_step: "Start and unseal the servers of the other cluster, or repair their network. Do not fail over: the primary serves."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsecondarydown"
      - record: holdfast:cause
        labels: { cause: SecondaryDown }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastSecondaryDown",alertstate="firing"} or (ALERTS{alertname="HoldfastSecondaryDown",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastSecondaryDown",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastRaftNoQuorum
        expr: |
          (vault_raft_quorum == 0)
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway|WritesBlocked"})
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot reach a quorum of its Raft cluster: run 'holdfast operator dr status -brief'"
          condition: quorum
          next_step: "Start the missing voters, or repair the network between the nodes. Only if they are lost for good, rebuild the quorum as the runbook describes."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnoquorum"
      - record: holdfast:cause
        labels: { cause: RaftNoQuorum }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastRaftNoQuorum",alertstate="firing"} or (ALERTS{alertname="HoldfastRaftNoQuorum",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastRaftNoQuorum",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastSealed
        expr: |
          (vault_core_unsealed == 0)
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"WritesBlocked"})
          unless on (instance) holdfast:cause{cause=~"RaftNoQuorum"}
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is sealed: run 'holdfast operator dr status -brief'"
          condition: sealed
          next_step: "Under an auto seal no key is needed, and the status names the step. Under a Shamir seal: Have a quorum of key holders unseal it. A DR secondary takes the primary's shares."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealed"
      - record: holdfast:cause
        labels: { cause: Sealed }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastSealed",alertstate="firing"} or (ALERTS{alertname="HoldfastSealed",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastSealed",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastEtcdCorrupt
        expr: vault_etcd_corrupt_alarm == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The etcd cluster of {{ $labels.instance }} has raised its CORRUPT alarm, and refuses requests"
          condition: etcd-corrupt
          next_step: "Replace the corrupt etcd member, and clear the alarm."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastetcdcorrupt"
      - record: holdfast:cause
        labels: { cause: EtcdCorrupt }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastEtcdCorrupt",alertstate="firing"} or (ALERTS{alertname="HoldfastEtcdCorrupt",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastEtcdCorrupt",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastStorageUnreachable
        expr: |
          (vault_storage_reachable == 0 unless vault_raft_quorum == 0)
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway|WritesBlocked"})
          unless on (instance) (holdfast:cause{cause=~"RaftNoQuorum|EtcdCorrupt"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"RaftNoQuorum|EtcdCorrupt"}))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot read its storage: see 'holdfast status'"
          condition: no-active-node
          next_step: "A start or an election takes seconds. If this lasts, ask the node for the cause."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststorageunreachable"
      - record: holdfast:cause
        labels: { cause: StorageUnreachable }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastStorageUnreachable",alertstate="firing"} or (ALERTS{alertname="HoldfastStorageUnreachable",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastStorageUnreachable",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastCertificateExpired
        expr: holdfast:certificate_expiry < time()
        labels: { severity: page }
        annotations:
          summary: "The TLS certificate of the listener {{ $labels.address }} of {{ $labels.instance }} has expired"
          condition: certificate-expired
          next_step: "Install a new certificate, and send SIGHUP to the server."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcertificateexpired"
      - record: holdfast:cause
        labels: { cause: CertificateExpired }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) ALERTS{alertname="HoldfastCertificateExpired",alertstate="firing"})
      - alert: HoldfastNoActiveNode
        expr: |
          (max by (job, cluster, exported_cluster) (vault_core_active + vault_core_fenced) == 0 and max by (job, cluster, exported_cluster) (vault_core_unsealed) == 1)
          unless on (job, cluster, exported_cluster) (vault_core_unsealed and on (instance) (holdfast:cause{cause=~"StorageUnreachable|RaftNoQuorum|EtcdCorrupt|CertificateExpired"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"StorageUnreachable|RaftNoQuorum|EtcdCorrupt|CertificateExpired"})))
          unless on (job, cluster, exported_cluster) (vault_core_unsealed and on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway|WritesBlocked"}))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "No node of the cluster {{ or $labels.exported_cluster $labels.cluster }} is active: run 'holdfast operator dr status -brief'"
          condition: no-active-node
          next_step: "A start or an election takes seconds. If this lasts, ask the node for the cause."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastnoactivenode"
      - record: holdfast:cause
        labels: { cause: NoActiveNode }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (vault_core_unsealed and on (job, cluster, exported_cluster) (ALERTS{alertname="HoldfastNoActiveNode",alertstate="firing"} or (ALERTS{alertname="HoldfastNoActiveNode",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastNoActiveNode",alertstate="pending"}[10m] offset 3m)))))
      - alert: HoldfastPrimarySilent
        expr: |
          ((vault_replication_dr_seconds_since_contact > 15 unless on (instance) (holdfast:member and on (dr_set) holdfast:serving)) unless on (instance) vault_replication_dr_auto_failover_armed == 1)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"WritesBlocked"})
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has had no contact with its primary for {{ $value }} s. The primary or the network is down: run 'holdfast operator dr status -brief'"
          condition: primary-down
          next_step: "If the primary cannot be started soon, make sure that it is stopped, and fail over."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastprimarysilent"
      - record: holdfast:cause
        labels: { cause: PrimarySilent }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastPrimarySilent",alertstate="firing"} or (ALERTS{alertname="HoldfastPrimarySilent",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastPrimarySilent",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastCredentialsRevived
        expr: vault_replication_dr_revived_credentials > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} revoked credentials are valid again on {{ $labels.instance }}: run 'holdfast operator dr status -brief'"
          condition: revived
          next_step: "List them, and put back or repeat those that must hold."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcredentialsrevived"
      - alert: HoldfastPrimaryUnprotected
        expr: |
          (vault_replication_dr_protected == 0 unless on (instance) vault_core_fenced == 1)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked"})
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "No DR secondary of {{ $labels.instance }} is connected and caught up, so a failover would lose writes: run 'holdfast operator dr status -brief'"
          condition: unprotected
          next_step: "Do not fail over. A start or an election takes seconds. If this lasts, find out where the link fails."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastprimaryunprotected"
      - record: holdfast:cause
        labels: { cause: PrimaryUnprotected }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastPrimaryUnprotected",alertstate="firing"} or (ALERTS{alertname="HoldfastPrimaryUnprotected",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastPrimaryUnprotected",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastSourceNeedsKeys
        expr: |
          (vault_replication_dr_source_needs_keys == 1)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PrimaryUnprotected"})
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The warm standby {{ $labels.instance }} gets no updates until the key holders of its source run 'holdfast operator dr source key'"
          condition: link-down
          next_step: "Do not fail over. A start or an election takes seconds. If this lasts, find out where the link fails."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsourceneedskeys"
      - record: holdfast:cause
        labels: { cause: SourceNeedsKeys }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastSourceNeedsKeys",alertstate="firing"} or (ALERTS{alertname="HoldfastSourceNeedsKeys",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastSourceNeedsKeys",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastLinkDown
        expr: |
          (vault_replication_dr_connected == 0)
          unless on (instance) (holdfast:cause{cause=~"SourceNeedsKeys"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"SourceNeedsKeys"}))
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PrimaryUnprotected"})
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "The DR secondary {{ $labels.instance }} gets no updates: run 'holdfast operator dr status -brief'"
          condition: link-down
          next_step: "Do not fail over. A start or an election takes seconds. If this lasts, find out where the link fails."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastlinkdown"
      - alert: HoldfastStandbyBehind
        expr: |
          (vault_replication_dr_lag_seconds > 30 unless vault_replication_dr_lag_seconds <= 30 + 2 * vault_replication_dr_snapshot_interval_seconds)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PrimaryUnprotected"})
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "The DR secondary {{ $labels.instance }} has a replication lag (RPO) of {{ $value }} s: run 'holdfast operator dr status -brief'"
          condition: secondary-behind
          next_step: "It catches up by itself. If the lag keeps growing, check its network and disks."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststandbybehind"
      - alert: HoldfastSecondaryTooOld
        expr: vault_replication_dr_check{check="version"} == 2
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "A DR secondary in the replication set of {{ $labels.instance }} runs a version too old to serve all data: see 'holdfast operator dr readiness'"
          condition: version
          next_step: "On {{ $labels.instance }}: Apply the remedy that the status names."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsecondarytooold"
      - record: holdfast:cause
        labels: { cause: SecondaryTooOld }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastSecondaryTooOld",alertstate="firing"} or (ALERTS{alertname="HoldfastSecondaryTooOld",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastSecondaryTooOld",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastAuditFailing
        expr: increase(vault_audit_log_request_failure[5m]) > 0 or increase(vault_audit_log_response_failure[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: "Requests to {{ $labels.instance }} fail because no audit device logs them"
          condition: no-audit-device
          next_step: "Free space on the disk of the audit log on that host, or repair its collector."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastauditfailing"
      - record: holdfast:cause
        labels: { cause: AuditFailing }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) ALERTS{alertname="HoldfastAuditFailing",alertstate="firing"})
      - alert: HoldfastDiskFull
        expr: vault_storage_disk_full == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} has no room for writes"
          condition: writes-refused
          next_step: "Free space on the data disk of that host, or make its storage writable. No restart is needed."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdiskfull"
      - record: holdfast:cause
        labels: { cause: DiskFull }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastDiskFull",alertstate="firing"} or (ALERTS{alertname="HoldfastDiskFull",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastDiskFull",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastStorageReadOnly
        expr: |
          (increase(vault_storage_writes_refused[5m]) > 0)
          unless on (instance) (last_over_time(holdfast:cause{cause=~"DiskFull"}[5m]) or (holdfast:member and on (dr_cluster) last_over_time(holdfast:cause{cause=~"DiskFull"}[5m])))
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its storage is full or read-only"
          condition: writes-refused
          next_step: "Free space on the data disk of that host, or make its storage writable. No restart is needed."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststoragereadonly"
      - record: holdfast:cause
        labels: { cause: StorageReadOnly }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) ALERTS{alertname="HoldfastStorageReadOnly",alertstate="firing"})
      - alert: HoldfastCommitsFailing
        expr: |
          (vault_core_unfit{cause="commits"} == 1 and on (instance) vault_core_active == 1)
          unless on (instance) holdfast:cause{cause=~"DiskFull|StorageReadOnly|RaftNoQuorum"}
          unless on (instance) (holdfast:cause{cause=~"StorageUnreachable|NoActiveNode"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"StorageUnreachable|NoActiveNode"}))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The commits of {{ $labels.instance }} fail or hang, and no other node has taken over: run 'holdfast operator dr status -brief'"
          condition: commits
          next_step: "Check the disk or database of that host, and the server log."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcommitsfailing"
      - record: holdfast:cause
        labels: { cause: CommitsFailing }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastCommitsFailing",alertstate="firing"} or (ALERTS{alertname="HoldfastCommitsFailing",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastCommitsFailing",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastDataDamaged
        expr: vault_storage_damaged == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has damaged data that no copy has repaired"
          condition: damage
          next_step: "The node repairs itself from an intact copy. If this lasts, list the entries and start another repair."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdatadamaged"
      - record: holdfast:cause
        labels: { cause: DataDamaged }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastDataDamaged",alertstate="firing"} or (ALERTS{alertname="HoldfastDataDamaged",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastDataDamaged",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastStandbyCannotTakeOver
        expr: |
          ((vault_replication_dr_checks_stop > 0 or vault_replication_dr_can_take_over == 0) unless on (instance) vault_core_fenced == 1)
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway"})
          unless on (instance) (holdfast:cause{cause=~"AuditFailing|DiskFull|StorageReadOnly|DataDamaged|CommitsFailing|SecondaryTooOld|CertificateExpired|SourceNeedsKeys"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"AuditFailing|DiskFull|StorageReadOnly|DataDamaged|CommitsFailing|SecondaryTooOld|CertificateExpired|SourceNeedsKeys"}))
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} fails a failover readiness check: run 'holdfast operator dr status -brief'"
          condition: not-ready
          next_step: "On {{ $labels.instance }}: Apply the remedy that the status names."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststandbycannottakeover"
      - alert: HoldfastPluginBinaryUnusable
        expr: vault_plugin_unusable_binaries > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot run {{ $value }} registered plugins, whose mounts are unavailable while it is active: see 'holdfast operator dr readiness'"
          condition: plugins
          next_step: "Apply the remedy that the status names."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastpluginbinaryunusable"
      - alert: HoldfastSafetySuspended
        expr: |
          (vault_replication_dr_safety_suspended == 1)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PrimaryUnprotected"})
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "Synchronous mode and the write lease of {{ $labels.instance }} are still suspended"
          condition: safety-suspended
          next_step: "On {{ $labels.instance }}: Apply the remedy that the status names."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsafetysuspended"
      - alert: HoldfastWitnessUnreachable
        expr: |
          (vault_replication_dr_witness_reachable == 0)
          unless on (instance) (holdfast:cause{cause=~"WritesBlocked"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"WritesBlocked"}))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot use the witness, so the loss of either cluster would be an outage: run 'holdfast operator dr doctor'"
          condition: witness
          next_step: "Apply the remedy that the status names. The doctor tries it from each node."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastwitnessunreachable"
      - record: holdfast:cause
        labels: { cause: WitnessUnreachable }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastWitnessUnreachable",alertstate="firing"} or (ALERTS{alertname="HoldfastWitnessUnreachable",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastWitnessUnreachable",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastAutoFailoverNotArmed
        expr: |
          (vault_replication_dr_auto_failover_armed == 0)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PrimaryUnprotected|WitnessUnreachable"})
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "Automatic failover is not armed on {{ $labels.instance }}: see 'holdfast operator dr auto-failover status'"
          condition: not-armed
          next_step: "It arms itself once that cause is gone. Read the details."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastautofailovernotarmed"
      - alert: HoldfastBackupFailing
        expr: holdfast_backup_failing == 1 or holdfast_backup_destination_unknown == 1
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} or its restore test is failing: run 'holdfast operator dr status -brief'"
          condition: backup
          next_step: "Correct that error at the backup destination. The server retries by itself, and the runbook shows how to retry at once."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupfailing"
      - record: holdfast:cause
        labels: { cause: BackupFailing }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastBackupFailing",alertstate="firing"} or (ALERTS{alertname="HoldfastBackupFailing",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastBackupFailing",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastBackupProofStale
        expr: |
          (holdfast_backup_proof_overdue == 1)
          unless on (instance) (holdfast:cause{cause=~"BackupFailing"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"BackupFailing"}))
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} has not passed a restore test for two intervals: run 'holdfast operator dr backup verify'"
          condition: backup
          next_step: "Correct that error at the backup destination. The server retries by itself, and the runbook shows how to retry at once."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupproofstale"
      - alert: HoldfastOnCallTokenExpiring
        expr: holdfast_on_call_token_expiry_time - time() < 86400
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The last on-call token of {{ $labels.instance }} expires within a day, has expired or was revoked: a failover needs a valid one"
          condition: token
          next_step: "Have an administrator create a new one with their own token, and with your name in -display-name."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastoncalltokenexpiring"
      - record: holdfast:cause
        labels: { cause: OnCallTokenExpiring }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastOnCallTokenExpiring",alertstate="firing"} or (ALERTS{alertname="HoldfastOnCallTokenExpiring",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastOnCallTokenExpiring",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastOnCallTokenRenewalDue
        expr: |
          (holdfast_on_call_token_expiry_time - time() < 604800 >= 86400)
          unless on (instance) (holdfast:cause{cause=~"OnCallTokenExpiring"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"OnCallTokenExpiring"}))
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "The last on-call token of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}: replace it"
          condition: token
          next_step: "Have an administrator create a new one with their own token, and with your name in -display-name."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastoncalltokenrenewaldue"
      - alert: HoldfastPerformancePrimaryFenced
        expr: vault_replication_performance_fenced == 1
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is fenced because a performance secondary was promoted: rejoin it with update-primary"
          condition: performance-fenced
          next_step: "Rejoin it to the new performance primary, as the runbook describes."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformanceprimaryfenced"
      - alert: HoldfastPerformanceLinkDown
        expr: vault_replication_performance_connected == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The performance secondary {{ $labels.instance }} has no link to its primary: it refuses shared writes and serves stale data"
          condition: performance-link
          next_step: "Check whether the performance primary serves, and repair the link."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancelinkdown"
      - record: holdfast:cause
        labels: { cause: PerformanceLinkDown }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastPerformanceLinkDown",alertstate="firing"} or (ALERTS{alertname="HoldfastPerformanceLinkDown",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastPerformanceLinkDown",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastPerformanceSecondaryBehind
        expr: |
          (vault_replication_performance_lag_seconds > 30)
          unless on (instance) (holdfast:cause{cause=~"PerformanceLinkDown"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"PerformanceLinkDown"}))
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "The shared data of {{ $labels.instance }} is up to {{ $value }} s old"
          condition: performance-link
          next_step: "Check whether the performance primary serves, and repair the link."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancesecondarybehind"
      - alert: HoldfastNotScraped
        expr: absent(up{job="holdfast"})
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Prometheus has no target in the job holdfast, so no other rule can fire"
          condition: unchecked
          next_step: "Correct the error, or ask another node."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastnotscraped"
      - alert: HoldfastDown
        expr: |
          (up{job="holdfast"} == 0)
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway|PrimarySilent|WritesBlocked"})
          unless on (instance) (holdfast:cause{cause=~"RaftNoQuorum|SecondaryDown"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"RaftNoQuorum|SecondaryDown"}))
          unless on (instance) holdfast:cause{cause=~"CertificateExpired"}
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is down. To see whether its site still serves, run 'holdfast operator dr status -brief' against the API port of a node that is up"
          condition: node-down
          next_step: "Start the server on the affected node, or repair its network. It catches up by itself."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdown"
      - record: holdfast:cause
        labels: { cause: Down }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastDown",alertstate="firing"} or (ALERTS{alertname="HoldfastDown",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastDown",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastRaftNoFailureTolerance
        expr: |
          (vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 1 and on (instance) vault_core_active == 1)
          unless on (instance) (holdfast:cause{cause=~"Down|RaftNoQuorum|SecondaryDown|Sealed|DiskFull|StorageReadOnly"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"Down|RaftNoQuorum|SecondaryDown|Sealed|DiskFull|StorageReadOnly"}))
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway|PrimarySilent|WritesBlocked"})
          unless on (instance) holdfast:cause{cause=~"CertificateExpired"}
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The Raft cluster of {{ $labels.instance }} cannot lose another voter: run 'holdfast operator dr status -brief'"
          condition: node-down
          next_step: "Start the server on the affected node, or repair its network. It catches up by itself."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnofailuretolerance"
      - record: holdfast:cause
        labels: { cause: RaftNoFailureTolerance }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastRaftNoFailureTolerance",alertstate="firing"} or (ALERTS{alertname="HoldfastRaftNoFailureTolerance",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastRaftNoFailureTolerance",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastRaftNodeUnhealthy
        expr: |
          (vault_autopilot_healthy == 0 and on (instance) vault_core_active == 1)
          unless on (instance) (holdfast:cause{cause=~"Down|RaftNoFailureTolerance|RaftNoQuorum|SecondaryDown|Sealed|DiskFull|StorageReadOnly"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"Down|RaftNoFailureTolerance|RaftNoQuorum|SecondaryDown|Sealed|DiskFull|StorageReadOnly"}))
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"FailoverPending|FormerPrimaryAway|PrimarySilent|WritesBlocked"})
          unless on (instance) holdfast:cause{cause=~"CertificateExpired"}
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "A node in the Raft cluster of {{ $labels.instance }} is unhealthy: run 'holdfast operator dr status -brief'"
          condition: node-down
          next_step: "Start the server on the affected node, or repair its network. It catches up by itself."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnodeunhealthy"
      - alert: HoldfastCannotUnseal
        expr: |
          (vault_seal_can_unseal == 0)
          unless on (instance) holdfast:cause{cause=~"Sealed"}
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} would stay sealed after a restart: see 'holdfast read sys/seal-backend-status'"
          condition: seal
          next_step: "Do not restart a node. Find the affected nodes, and repair their key service."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcannotunseal"
      - record: holdfast:cause
        labels: { cause: CannotUnseal }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastCannotUnseal",alertstate="firing"} or (ALERTS{alertname="HoldfastCannotUnseal",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastCannotUnseal",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastSealFailing
        expr: |
          (vault_seal_healthy == 0)
          unless on (instance) (holdfast:cause{cause=~"CannotUnseal"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"CannotUnseal"}))
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The seal {{ $labels.seal_wrapper_name }} of {{ $labels.instance }} is failing: check its credentials and its key"
          condition: seal
          next_step: "Do not restart a node. Find the affected nodes, and repair their key service."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealfailing"
      - record: holdfast:cause
        labels: { cause: SealFailing }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastSealFailing",alertstate="firing"} or (ALERTS{alertname="HoldfastSealFailing",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastSealFailing",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastSealNotReady
        expr: |
          (vault_replication_dr_check{check="seal"} > 0)
          unless on (instance) (holdfast:cause{cause=~"CannotUnseal|SealFailing"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"CannotUnseal|SealFailing"}))
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "A cluster in the replication set of {{ $labels.instance }} may stay sealed after a restart: see 'holdfast operator dr readiness'"
          condition: seal
          next_step: "Do not restart a node. Find the affected nodes, and repair their key service."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealnotready"
      - alert: HoldfastPublicAddressDown
        expr: |
          (vault_replication_dr_public_address_reached == 0)
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain"})
          unless on (instance) (holdfast:cause{cause=~"CertificateExpired"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"CertificateExpired"}))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The public address does not lead to {{ $labels.instance }}, which serves: run 'holdfast operator dr status -brief'"
          condition: public-address
          next_step: "Do not fail over. Repair the load balancer, its DNS record or the route to it."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastpublicaddressdown"
      - record: holdfast:cause
        labels: { cause: PublicAddressDown }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastPublicAddressDown",alertstate="firing"} or (ALERTS{alertname="HoldfastPublicAddressDown",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastPublicAddressDown",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastLoadBalancerDown
        expr: |
          (holdfast_listener_proxy_idle_seconds > 30)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PublicAddressDown"})
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "The load balancer {{ $labels.proxy }} has stopped its health checks of {{ $labels.instance }}"
          condition: load-balancer
          next_step: "Start that load balancer, or repair its route to the nodes. Their log names it."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastloadbalancerdown"
      - alert: HoldfastHookFailing
        expr: vault_replication_hook_failing == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The hook {{ $labels.hook }} of {{ $labels.instance }} is failing, so clients may not reach the primary: see 'holdfast operator dr hooks status'"
          condition: hook
          next_step: "If the hook moves your clients, move them by hand. Then repair its receiver."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfasthookfailing"
      - alert: HoldfastCertificateExpiring
        expr: |
          (holdfast_listener_certificate_expiry_time - time() < 86400)
          unless on (instance) holdfast:cause{cause=~"CertificateExpired"}
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The TLS certificate of the listener {{ $labels.address }} of {{ $labels.instance }} expires within a day, or has expired"
          condition: certificate
          next_step: "Install a new certificate, and send SIGHUP to the server."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcertificateexpiring"
      - record: holdfast:cause
        labels: { cause: CertificateExpiring }
        expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) (ALERTS{alertname="HoldfastCertificateExpiring",alertstate="firing"} or (ALERTS{alertname="HoldfastCertificateExpiring",alertstate="pending"} unless last_over_time(ALERTS{alertname="HoldfastCertificateExpiring",alertstate="pending"}[10m] offset 3m))))
      - alert: HoldfastCertificateRenewalDue
        expr: |
          (holdfast_listener_certificate_expiry_time - time() < 21 * 86400 > 2 * 86400 unless changes(holdfast_listener_certificate_expiry_time[14d]) > 0)
          unless on (instance) (holdfast:cause{cause=~"CertificateExpiring"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"CertificateExpiring"}))
          unless on (instance) holdfast:cause{cause=~"CertificateExpired"}
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "The TLS certificate of the listener {{ $labels.address }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          condition: certificate
          next_step: "Install a new certificate, and send SIGHUP to the server."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcertificaterenewaldue"
      - alert: HoldfastRequestsFailing
        expr: |
          (sum without (code, type) (rate(vault_core_response_status_code{type="5xx",code!="501"}[5m])) / sum without (code, type) (rate(vault_core_response_status_code[5m])) > 0.05 and on (instance) (vault_core_unsealed == 1 unless on (job, cluster, exported_cluster) vault_core_fenced == 1) and on (instance) rate(vault_core_response_status_code{type="5xx",code!="501"}[3m]) > 0 unless on (instance) ((vault_replication_dr_write_lease_held == 0 or vault_replication_dr_durability_following < vault_replication_dr_durability_required) unless vault_replication_dr_safety_suspended == 1))
          unless on (instance) (holdfast:cause{cause=~"RaftNoQuorum|StorageUnreachable|NoActiveNode|WritesBlocked|AuditFailing|DiskFull|StorageReadOnly|CommitsFailing|DataDamaged|EtcdCorrupt"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"RaftNoQuorum|StorageUnreachable|NoActiveNode|WritesBlocked|AuditFailing|DiskFull|StorageReadOnly|CommitsFailing|DataDamaged|EtcdCorrupt"}))
          unless on (instance) (holdfast:stopped and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway"})
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of its requests with a server error"
          condition: requests
          next_step: "Find the error in the log of a client or the server, and look it up in the runbook."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastrequestsfailing"
      - alert: HoldfastAuditDeviceFailing
        expr: |
          (increase(vault_audit_sink_failure[5m]) > 0)
          unless on (instance) last_over_time(holdfast:cause{cause=~"AuditFailing"}[5m])
        labels: { severity: warn }
        annotations:
          summary: "An audit device of {{ $labels.instance }} is missing entries: the log names it"
          condition: audit
          next_step: "Free its disk, or repair its collector. The server log names the device."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastauditdevicefailing"
      - alert: HoldfastDiskFilling
        expr: |
          (vault_storage_disk_free_bytes < 5e9 and vault_storage_disk_free_bytes / vault_storage_disk_size_bytes < 0.15)
          unless on (instance) holdfast:cause{cause=~"DiskFull|StorageReadOnly"}
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          condition: disk-filling
          next_step: "Free space on the data disk of that host, or make its storage writable. No restart is needed."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdiskfilling"
      - alert: HoldfastRaftNodeDamaged
        expr: |
          (vault_autopilot_node_damaged == 1 and on (instance) vault_core_active == 1)
          unless on (instance) (holdfast:cause{cause=~"DataDamaged"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"DataDamaged"}))
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "The Raft node {{ $labels.node_id }} has damaged data: see 'holdfast operator raft autopilot state'"
          condition: damage
          next_step: "The node repairs itself from an intact copy. If this lasts, list the entries and start another repair."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastraftnodedamaged"
      - alert: HoldfastStorageNearLimit
        expr: vault_etcd_used_bytes / vault_etcd_limit_bytes > 0.8 or vault_etcd_nospace_alarm == 1
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The storage of {{ $labels.instance }} is near its size limit: delete data or retain less WAL; on Raft, look for failed etcd maintenance in the log"
          condition: size-limit
          next_step: "With Raft storage, look for failed etcd maintenance in the server log. Otherwise retain less WAL."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfaststoragenearlimit"
      - alert: HoldfastWritesLost
        expr: vault_storage_lost_records > 0
        labels: { severity: page }
        annotations:
          summary: "The storage of {{ $labels.instance }} has lost {{ $value }} acknowledged writes"
          condition: writes-lost
          next_step: "Find the WAL entries in the server log, and follow the runbook."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastwriteslost"
      - alert: HoldfastCopy
        expr: vault_core_copy == 1
        for: 15m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is a copy that has not replaced its original: it rotates and revokes nothing of it"
          condition: copy
          next_step: "If the original has stopped for good, have an administrator run \"holdfast operator dr replace-original\"."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastcopy"
      - alert: HoldfastIsolatedCopy
        expr: vault_storage_isolated == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is an isolated copy: it has no replication and no backups"
          condition: isolated-copy
          next_step: "Unless you are testing a disk image, read raft/isolated in its data directory."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastisolatedcopy"
      - alert: HoldfastLeadershipUnstable
        expr: |
          (increase(vault_core_leadership_lost_count[15m]) > 3 or increase(vault_core_leadership_setup_failed_count[15m]) > 3)
          unless on (instance) (last_over_time(holdfast:cause{cause=~"RaftNoQuorum|StorageUnreachable|NoActiveNode"}[15m]) or (holdfast:member and on (dr_cluster) last_over_time(holdfast:cause{cause=~"RaftNoQuorum|StorageUnreachable|NoActiveNode"}[15m])))
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} keeps losing the active role, or failing to take it"
          condition: leadership-unstable
          next_step: "Read the reason in the log. Check the latency of disks and network, and CPU limits."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastleadershipunstable"
      - alert: HoldfastOnRecoveryKeys
        expr: vault_seal_recovered == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} was unsealed with recovery keys"
          condition: on-recovery-keys
          next_step: "Repair its key service, or configure another."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastonrecoverykeys"
      - alert: HoldfastSealNotWrapped
        expr: vault_seal_fully_wrapped == 0
        for: 30m
        labels: { severity: warn }
        annotations:
          summary: "The root key of {{ $labels.instance }} is not wrapped under the current key of every seal"
          condition: seal-not-wrapped
          next_step: "Keep the previous keys, and repair the seal that fails."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastsealnotwrapped"
      - alert: HoldfastPerformanceResync
        expr: vault_replication_performance_partial == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is still resynchronizing its shared data: see 'holdfast read sys/replication/performance/status'"
          condition: performance-resync
          next_step: "Wait. If it makes no progress, check the link to its primary."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformanceresync"
      - alert: HoldfastPerformanceStrandedWrites
        expr: vault_replication_performance_stranded_sets > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} keeps shared writes that its primary lacks"
          condition: performance-stranded-writes
          next_step: "Put them back. Drop the stranded set if you leave any out."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancestrandedwrites"
      - alert: HoldfastPerformanceFilterUndecided
        expr: vault_replication_performance_undecided_filters > 0
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} withholds data from a secondary, because it may have lost a paths filter"
          condition: performance-filter-undecided
          next_step: "Write or delete that filter on the primary."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancefilterundecided"
      - alert: HoldfastPerformancePurgePending
        expr: vault_replication_performance_purge_pending > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} still has the data of a filtered mount on disk"
          condition: performance-purge-pending
          next_step: "Check its primary, backups, DR secondaries, Raft nodes and disk space."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancepurgepending"
      - alert: HoldfastPerformanceMountConflict
        expr: vault_replication_performance_check{check="mounts"} > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "A local mount of {{ $labels.instance }} hides a shared one: see 'holdfast operator performance readiness'"
          condition: performance-mount-conflict
          next_step: "Apply the remedy that the readiness check names."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastperformancemountconflict"
      - alert: HoldfastProcessCrashing
        expr: increase(vault_raft_etcd_restarts[15m]) > 0 or increase(vault_core_worker_failures[15m]) > 0
        labels: { severity: warn }
        annotations:
          summary: "The etcd or a request worker of {{ $labels.instance }} has crashed"
          condition: process-crashing
          next_step: "Find the cause in the log, and check the memory and disk of the host."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastprocesscrashing"
      - alert: HoldfastNodeUnfit
        expr: |
          (vault_core_unfit == 1)
          unless on (instance) (holdfast:member and on (dr_set) (holdfast:stopped and on (instance) holdfast:cause{cause=~"RaftNoQuorum|Sealed|StorageUnreachable|NoActiveNode|SecondaryDown"}))
          unless on (instance) (holdfast:member and on (dr_set) holdfast:cause{cause=~"SplitBrain|FailoverPending|PrimarySilent|Replaced|FormerPrimaryAway|WritesBlocked|PrimaryUnprotected"})
          unless on (instance) holdfast:cause{cause=~"AuditFailing|DiskFull|StorageReadOnly|CommitsFailing"}
          unless on (instance) (holdfast:cause{cause=~"WitnessUnreachable"} or (holdfast:member and on (dr_cluster) holdfast:cause{cause=~"WitnessUnreachable"}))
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is unfit to serve clients: {{ $labels.cause }}"
          condition: node-unfit
          next_step: "Ask the node for its status, and repair the cause."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastnodeunfit"
      - alert: HoldfastAuditDiskFilling
        expr: |
          (vault_audit_disk_free_bytes < 5e9 and vault_audit_disk_free_bytes / vault_audit_disk_size_bytes < 0.15)
          unless on (instance) holdfast:cause{cause=~"AuditFailing"}
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The disk of the audit log of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          condition: audit-disk-filling
          next_step: "Free space there, or limit the audit log."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastauditdiskfilling"
      - alert: HoldfastManyLeases
        expr: vault_expire_num_leases > 100000
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} leases"
          condition: many-leases
          next_step: "Have the client that logs in for every request reuse its token."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastmanyleases"
      - alert: HoldfastUpkeepFailing
        expr: vault_expire_num_irrevocable_leases > 0 or increase(holdfast_database_upkeep_failures[15m]) > 0 or increase(holdfast_ldap_upkeep_failures[15m]) > 0 or increase(holdfast_aws_upkeep_failures[15m]) > 0
        for: 20m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot revoke or rotate credentials in an external system"
          condition: upkeep-failing
          next_step: "Repair the system that the log names, or the credentials of its mount."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastupkeepfailing"
      - alert: HoldfastReloadFailed
        expr: holdfast_config_reload_failed == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The last reload of {{ $labels.instance }} failed: it runs with its earlier settings, and may not start again"
          condition: reload-failed
          next_step: "Do not restart it. Correct the files that the doctor names, and reload."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastreloadfailed"
      - alert: HoldfastRestartPending
        expr: holdfast_config_pending_restart > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "A changed setting of {{ $labels.instance }} waits for a restart"
          condition: restart-pending
          next_step: "Restart one node at a time, or undo the change and reload."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastrestartpending"
      - alert: HoldfastRegistrationFailing
        expr: holdfast_service_registration_healthy == 0
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "Kubernetes or Consul does not accept the state of {{ $labels.instance }}: clients may reach the wrong node"
          condition: registration-failing
          next_step: "Check the token and the permissions of the node there."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastregistrationfailing"
      - alert: HoldfastFewFileDescriptors
        expr: process_open_fds{job="holdfast"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is near its limit of open files"
          condition: few-file-descriptors
          next_step: "Look for a client that leaks connections, or raise the limit."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastfewfiledescriptors"
      - alert: HoldfastDataRepaired
        expr: increase(vault_storage_repaired_entries[1h]) > 0
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged entries: its disk is suspect"
          condition: data-repaired
          next_step: "Check the disk and memory of the host."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastdatarepaired"
      - alert: HoldfastScrubOverdue
        expr: vault_storage_scrub_age_seconds > 172800
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has not completed a scrub for two days"
          condition: scrub-overdue
          next_step: "Look for its errors in the log, and start a Merkle check."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastscruboverdue"
      - alert: HoldfastBackupWindowShrunk
        expr: holdfast_backup_window_shrunk == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} has lost part of its recovery window: see 'holdfast operator dr backup status'"
          condition: backup-window-shrunk
          next_step: "Copy the missing files back, or accept the loss."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupwindowshrunk"
      - alert: HoldfastBackupNotShared
        expr: holdfast_backup_window_nodes_without_access > 0 unless holdfast_backup_destination_unknown == 1
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: "{{ $value }} nodes cannot read the backup {{ $labels.name }}: an election or a failover would lose its recovery window"
          condition: backup-not-shared
          next_step: "Mount the shared directory there, or repair their credentials for the bucket."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupnotshared"
      - alert: HoldfastBackupAccessUnknown
        expr: holdfast_backup_window_any_node_seconds == -1 and holdfast_backup_window_seconds >= 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "It is unknown whether every node can read the backup {{ $labels.name }}: 'holdfast operator dr backup status' names the nodes"
          condition: backup-access-unknown
          next_step: "Unseal, start or upgrade the node that the backup status names."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupaccessunknown"
      - alert: HoldfastBackupNeedsOldKeys
        expr: holdfast_backup_window_needs_old_keys == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "The backup {{ $labels.name }} lacks the last rekey: keep the old key shares, and run 'holdfast operator dr backup run'"
          condition: backup-needs-old-keys
          next_step: "Keep the old key shares until a new backup has succeeded."
          runbook_url: "{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}/ui/manual/alerts.html#holdfastbackupneedsoldkeys"
