/**
 * Generates the configuration of the HAProxy in front of both sites. Its health checks send clients to the primary with the
 * highest epoch. It passes TLS through, so it holds no key, sees no secret, and certificate logins work.
 */
import { isIP } from 'node:net';
import { basename } from 'node:path';
import { hostPortText, isLoopback } from '../config/address.ts';
import { type Description, publicHost } from './description.ts';
import { GENERATED_NOTICE, LAYOUT } from './layout.ts';

/**
 * Makes HAProxy follow DNS changes. Its own resolver does not read /etc/hosts, and disables a server whose name has stopped
 * resolving, so each host also has a server entry that is resolved only at startup.
 */
const RESOLVERS = `
# Each name is two servers. One keeps the address that it had at the start, and "dns-" follows DNS, which may come late or change.
resolvers system
  parse-resolv-conf
`;

/**
 * How many passed health checks the highest epoch is remembered for. Three servers pass five checks a second, so this is about 30
 * s: longer than an election at the newer primary.
 */
const CHECKS_PER_EPOCH = 150;

/**
 * The HAProxy variable `proc.newest` holds two numbers: the highest epoch seen times this scale, plus the number of checks for
 * which it is still remembered. They are packed into one variable because threads share it.
 */
const EPOCH_SCALE = 1000;

/**
 * Forgets the highest epoch once it has not been seen for so many checks, because a cluster that was rebuilt or restored from an
 * old backup has a lower one. The variable stops at 0: in HAProxy 2.6, subtracting from a negative number gives the largest integer.
 */
const countDown = (
  checks: number,
) => `  # The highest epoch is forgotten when it has not passed for ${checks} checks.
  http-check expect rstring '\\}\\s*$'
  http-check set-var(check.newest) var(proc.newest)
  http-check set-var(check.counts) var(check.newest),mod(${EPOCH_SCALE}),bool
  http-check set-var(proc.newest) var(check.newest),mul(check.counts),sub(check.counts)`;

/**
 * Fails the check of a primary whose epoch is below the highest seen, because a former primary that cannot reach its successor
 * still reports itself healthy. `iflt` stores the larger value. A node without an epoch, such as one that is starting, leaves the
 * variable unchanged.
 */
const newestEpochOnly = (checks: number) => `  # Until then, a primary with a lower epoch fails the check.
  http-check set-var(check.epoch) var(proc.newest)
  http-check set-var(check.epoch) res.body,json_query('$.replication_dr_epoch.counter','int'),mul(${EPOCH_SCALE}),add(${checks})
  http-check set-var(proc.newest,iflt) var(check.epoch)
  http-check set-var(check.refused) var(check.epoch),div(proc.newest),bool,iif(none,primary)
  http-check expect on-error "a newer primary exists" ! string-lf '"replication_dr_mode":"%[var(check.refused)]"'`;

/** Fails the check of a node without DR replication. A node that has not loaded its role yet reports the same as a new cluster. */
const REPLICATED_ONLY = `
  http-check expect on-error "DR replication is disabled" rstring '"replication_dr_mode":"(primary|secondary)"'`;

/** A former primary may pass its first check, before the newer one has answered. It fails the next two within 1.5 s. */
const FIRST_CHECKS_MS = 2000;

export function haproxyConfig(description: Description): string {
  const { sites, loadBalancers, publicAddr } = description;
  const name = publicHost(description);
  const port = Number(new URL(publicAddr).port || 443);
  // Any other public address may be a virtual one, which only one load balancer has at a time.
  const bound = isIP(name) && isLoopback(name) ? name : isIP(name) === 6 ? '::' : '0.0.0.0';
  const servers = sites.flatMap((site) =>
    site.hosts.flatMap((host) => {
      // HAProxy compares DNS names and the common name, but not the IP addresses of a certificate.
      const verified = isIP(host) && !isIP(name) ? name : host;
      const address = hostPortText({ host, port: site.ports.api });
      const line = (label: string, lookup = '') =>
        `  server ${label} ${address} verifyhost ${verified}${lookup}`;
      return isIP(host)
        ? [line(host)]
        : [line(host), line(`dns-${host}`, ' init-addr none resolvers system')];
    }),
  );
  const hasNames = sites.some(({ hosts }) => hosts.some((host) => !isIP(host)));
  const checks = CHECKS_PER_EPOCH * (hasNames ? 2 : 1);
  const backend = (label: string, query: string, condition: string) => `backend ${label}
  option httpchk
  http-check send meth GET uri /v1/sys/health${query} hdr X-Vault-Request true
  http-check expect status 200
${countDown(checks)}${condition}
${newestEpochOnly(checks)}
${servers.join('\n')}`;
  return `${GENERATED_NOTICE}# For HAProxy 2.6 or newer.
global
  set-var proc.newest int(0)
  default-path config
  set-var proc.started date(0,ms)
  max-spread-checks 50ms
  log stdout format short daemon notice
  presetenv HOLDFAST_BIND ${hostPortText({ host: bound, port })}
  # systemd starts HAProxy as root.
.if defined(NOTIFY_SOCKET)
  user haproxy
  group haproxy
.endif
${hasNames ? RESOLVERS : ''}
defaults
  mode tcp
  log global
  retries 3
  option redispatch 1
  timeout connect 2s
  timeout check 2s
  # Longer than the server's idle timeout.
  timeout client 6m
  timeout server 6m
  # Connections to a host that has vanished are closed. Those to a former primary stay open, because it forwards their requests.
  option srvtcpka
  srvtcpka-idle 5s
  srvtcpka-intvl 2s
  default-server tcp-ut 15s
  default-server check inter 1s fastinter 500ms fall 2 rise 1 check-ssl verify required ca-file ${basename(LAYOUT.haproxyCa)}
  # HAProxy also starts while the names of a lost site do not resolve.
  default-server init-addr libc,none${loadBalancers.length > 0 ? '\n  # The PROXY protocol passes on the address of the client.\n  default-server send-proxy-v2 check-send-proxy' : ''}

frontend holdfast
  bind "$HOLDFAST_BIND"
  # After a start or a reload every node counts as healthy, so the first clients wait for the checks.
  acl checked date(0,ms),sub(proc.started) ge ${FIRST_CHECKS_MS}
  acl clock-set-back date(0,ms),sub(proc.started) lt 0
  tcp-request inspect-delay ${FIRST_CHECKS_MS}ms
  tcp-request content accept if checked || clock-set-back || WAIT_END
  use_backend active if { nbsrv(active) gt 0 }
  use_backend standby if { nbsrv(standby) gt 0 }
  default_backend fallback

# Only the active node of the primary passes this check.
${backend('active', '', REPLICATED_ONLY)}

# During an election, the other nodes of the primary accept requests and forward them.
${backend('standby', '?standbyok=true&perfstandbyok=true', REPLICATED_ONLY)}

# A cluster without DR replication, such as a rebuilt site, gets clients only while there is no primary.
${backend('fallback', '', '')}
`;
}
