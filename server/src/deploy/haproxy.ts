/** HAProxy in front of both sites. It passes TLS through, so it holds no key, sees no secret, and certificate logins work. */
import { isIP } from 'node:net';
import { basename } from 'node:path';
import { hostPortText, isLoopback } from '../config/address.ts';
import { type Description, publicHost } from './description.ts';
import { GENERATED_NOTICE, LAYOUT } from './layout.ts';

/** The addresses of a cloud's load balancer change. */
const RESOLVERS = '\nresolvers system\n  parse-resolv-conf\n';

export function haproxyConfig(description: Description): string {
  const { sites, loadBalancers, publicAddr } = description;
  const name = publicHost(description);
  const port = Number(new URL(publicAddr).port || 443);
  // Any other public address may be a virtual one, which only one load balancer has at a time.
  const bound = isIP(name) && isLoopback(name) ? name : isIP(name) === 6 ? '::' : '0.0.0.0';
  const servers = sites.flatMap((site) =>
    site.hosts.map((host) => {
      // HAProxy compares DNS names and the common name, but not the IP addresses of a certificate.
      const verified = isIP(host) && !isIP(name) ? name : host;
      const address = hostPortText({ host, port: site.ports.api });
      return `  server ${host} ${address} verifyhost ${verified}${site.kubernetes ? ' resolvers system' : ''}`;
    }),
  );
  const backend = (label: string, query: string) => `backend ${label}
  option httpchk
  http-check send meth GET uri /v1/sys/health${query} hdr X-Vault-Request true
  http-check expect status 200
${servers.join('\n')}`;
  return `${GENERATED_NOTICE}# For HAProxy 2.4 or newer.
global
  default-path config
  log stdout format short daemon notice
  presetenv HOLDFAST_BIND ${hostPortText({ host: bound, port })}
  # systemd starts HAProxy as root.
.if defined(NOTIFY_SOCKET)
  user haproxy
  group haproxy
.endif
${sites.some(({ kubernetes }) => kubernetes) ? RESOLVERS : ''}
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
  use_backend standby if { nbsrv(active) eq 0 }
  default_backend active

# Only the active node of the primary passes this check.
${backend('active', '')}

# During an election, the other nodes of the primary accept requests and forward them.
${backend('standby', '?standbyok=true&perfstandbyok=true')}
`;
}
