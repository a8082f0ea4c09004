/** The words of operators, and the manual's words for the same things. */
import { stemmer } from 'stemmer';

/** The words of a row find each other. In a row with `>`, those on the left find those on the right, and not the reverse. */
const ROWS = `
  down dead crashed outage offline unreachable unavailable gone
  unresponsive burned destroyed flood > down lost
  lost lose loss forgot
  misplaced forgotten missing vanished disappeared > lost
  break broken partition cut
  broke disconnected severed > down link broken
  stuck hung hang frozen freeze stalled halfway aborted > hang interrupted stop
  flapping flaky bouncing churn > unstable
  refuse reject
  forbidden unauthorized > denied
  fail failure
  problem issue debug investigate triage > troubleshoot
  fix heal > repair
  corrupt damage
  mismatch inconsistent diverged bitrot drift > differ damage
  accident accidentally mistakenly > mistake
  overwrite overwrote overwritten
  leak stolen compromised exposed
  breach hacked attacker intruder stole > compromised leak
  paged pager pagerduty opsgenie alarm alertmanager > alert
  playbook > runbook incident
  lag behind delay
  backlog stale > behind lag
  latency rtt distance slow
  sluggish timeout overloaded > slow
  skew ntp chrony > clock

  delete remove
  decommission retire evict detach offboard cleanup prune purge wipe erase destroy drop > remove delete
  recover undelete recovery
  rollback revert undo
  rewind pitr > restore
  abort > cancel
  invalidate kill > revoke
  upgrade update
  rotate renew replace change
  extend refresh reissue regenerate > renew generate
  modify edit adjust tune rename > change
  increase expand scale resize enlarge > grow raise add
  reduce decrease shrink > lower remove
  pause suspend disable stop
  shutdown halt > stop
  reboot restart
  boot launch startup > start
  setup configure config enable
  provision bootstrap > setup deploy initialize
  init initialize initialise
  create generate make
  add join
  reattach reconnect > rejoin
  promote takeover > failover
  test verify check validate
  drill rehearse practice
  simulate exercise gameday > drill rehearse
  migrate move
  clone duplicate export dump > copy snapshot
  resync reindex sync
  fetch retrieve > read
  notify notification
  slack email > webhook notification
  throttle > quota limit
  restrict > limit
  watch observability > monitor

  node server host machine
  instance peer member vm box > node host
  replica standby passive slave > secondary
  master > primary root
  leader active leadership
  quorum majority
  arbiter tiebreaker arbitrator > witness
  region dc location > site
  az > zone
  lb elb alb nlb f5 nginx envoy vip ingress > balancer haproxy
  route53 cname > dns
  port firewall
  url endpoint > address
  outbound egress > outgoing
  kubernetes k8s helm
  eks gke aks openshift statefulset > kubernetes
  docker container
  podman > container
  rhel centos fedora rpm distro os > linux
  laptop quickstart demo sandbox walkthrough > tutorial
  postgresql postgres
  db sql rds > database
  backend > storage
  volume filesystem ssd iops > disk
  directory folder
  minio ceph bucket > s3
  gcp gcs google gcpckms
  hsm pkcs11
  memory ram
  oom > memory
  hardware cpu
  specs capacity footprint > sizing
  size big large space
  max maximum largest > maximum limit
  qps rps tps benchmark fast speed > throughput
  prod > production
  docs documentation > manual
  forever > permanently
  env > environment
  hcl stanza > configuration
  option parameter > setting flag

  backup snapshot
  retention retain keep kept
  schedule interval frequency
  cron hourly nightly > schedule interval
  metrics prometheus scrape
  datadog statsd telemetry > metrics telemetry
  splunk siem elk loki > syslog audit
  compliance evidence soc2 > auditor
  health healthy healthcheck
  succeed success status
  automatic auto automated automatically
  async > asynchronous
  sync > synchronous

  application app client
  workload consumer microservice > application client
  library sdk
  golang > go
  nodejs javascript typescript > js
  gui console browser > ui
  auth authenticate login
  okta keycloak auth0 onelogin authentik idp > sso
  2fa otp > mfa totp
  permission policy rights
  acl rbac privilege > policy permission
  admin administrator
  employee colleague engineer > person user administrator
  custodian keyholder > holder
  shard > share
  left quit resigned > leave
  tenant tenancy multitenancy > namespace tenant
  creds > credentials
  certificate cert tls ssl
  x509 https mtls > tls certificate
  expire expiry
  ttl lifetime`
  .split(/\n+/)
  .map((row) => row.split('>').map((side) => side.trim().split(' ').map(stemmer)));

export function synonymsOf(term: string): readonly string[] {
  return ROWS.flatMap(([typed = [], meant = typed]) => (typed.includes(term) ? meant : [])).filter(
    (other) => other !== term,
  );
}
