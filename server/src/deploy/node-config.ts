/**
 * Generates the hardened server configuration of a node from a deployment's description file. Unless the description asks for a
 * newer one, it uses only settings that the last release knows, so that an upgrade can be rolled back.
 */
import { isIP } from 'node:net';
import type { HclItem } from '@holdfast/core/base/hcl/ast';
import { hostPortText } from '../config/address.ts';
import { ConfigError, Findings, sourcePosition } from '../config/findings.ts';
import { parseConfig } from '../config/load.ts';
import { apiAddr, clusterAddr, type Description, directoryOf, type Site } from './description.ts';
import {
  block,
  isNamed,
  itemsOf,
  type Line,
  linesText,
  nameOf,
  positionOf,
  printItems,
  settings,
} from './hcl-items.ts';
import { HELM, NODE_FILES } from './layout.ts';
import { usesGeneratedKey } from './seal-keys.ts';

/** Matches the loader's errors about a file or variable that exists only on the host. */
const ONLY_ON_THE_HOST =
  /\b(?:ENOENT|EACCES)\b|refers to the variable \w+, which is not set|"plugin_directory" .* does not exist/;

/**
 * Generates a node's configuration. `keyId` is the ID of the site's generated seal key. Errors from the server's loader go to
 * `findings`.
 */
export function nodeConfig(
  description: Description,
  site: Site,
  host: string,
  keyId: string,
  findings: Findings,
): string {
  const { file, publicAddr, loadBalancers, witness, directories } = description;
  const folder = directoryOf(description, 'config', host);
  const bound = site.listenAddress ?? (site.kubernetes ? '::' : isIP(host) ? host : '0.0.0.0');
  const listening = (port: number) =>
    settings({
      address: hostPortText({ host: bound, port }),
      // The metrics listener gets the same cluster address, because it would otherwise open a second cluster port.
      cluster_address: hostPortText({ host: bound, port: site.ports.cluster }),
      tls_cert_file: `${folder}/${NODE_FILES.certificate}`,
      tls_key_file: `${folder}/${NODE_FILES.key}`,
    });
  const extended = (ours: readonly HclItem[], theirs: readonly HclItem[]) => {
    const conflicting = theirs.filter((item) => isNamed(item, ...ours.map(nameOf)));
    for (const item of conflicting)
      findings.problem(
        sourcePosition(file, positionOf(item)),
        `"config" cannot set "${nameOf(item)}", which is generated`,
      );
    return [...ours, ...theirs.filter((item) => !conflicting.includes(item))];
  };
  const extra = (name: string) =>
    site.config.filter((item) => isNamed(item, name)).flatMap(({ value }) => itemsOf(value));
  // Both listeners have one certificate, so the description's choice applies to both.
  const chosen = extra('listener').filter((item) => isNamed(item, 'tls_auto_reload'));
  const reloading = chosen.length > 0 ? [] : settings({ tls_auto_reload: true });
  const hardened = settings({
    ...(loadBalancers.length > 0 && {
      proxy_protocol_behavior: 'allow_authorized',
      proxy_protocol_authorized_addrs: loadBalancers,
    }),
    disable_replication_status_endpoints: true,
    redact_addresses: true,
    redact_cluster_name: true,
    redact_version: true,
  });
  const key = settings({
    current_key_id: keyId,
    current_key: `file://${folder}/${NODE_FILES.sealKey(keyId)}`,
  });
  const generated = [
    ...settings({
      cluster_name: site.name,
      // A pod has these addresses in its environment.
      ...(!site.kubernetes && {
        api_addr: apiAddr(site, host),
        cluster_addr: clusterAddr(site, host),
        ...(site.address !== undefined && { site_addr: clusterAddr(site, site.address) }),
      }),
      public_addr: publicAddr,
      ...(!site.config.some((item) => isNamed(item, 'ui')) && { ui: true }),
      strict_parsing: true,
      enable_unauthenticated_access: [],
      ...(directories.plugins !== undefined && { plugin_directory: directories.plugins }),
    }),
    block(['storage', 'raft'], extended(raftItems(description, site, host, folder), extra('raft'))),
    block(
      ['listener', 'tcp'],
      extended([...listening(site.ports.api), ...reloading, ...hardened], extra('listener')),
    ),
    block(
      ['listener', 'tcp'],
      [
        ...listening(site.ports.metrics),
        ...reloading,
        ...chosen,
        block(['telemetry'], settings({ unauthenticated_metrics_access: true, metrics_only: true })),
      ],
    ),
    ...site.seals.map((seal) =>
      usesGeneratedKey(seal)
        ? block(['seal', 'static'], [...key, ...itemsOf(seal.stanza.value)], positionOf(seal.stanza))
        : seal.stanza,
    ),
    ...(witness ? [witness.stanza] : []),
    ...(site.kubernetes ? [block(['service_registration', 'kubernetes'], [])] : []),
  ];
  const lines = printItems(
    extended(
      generated,
      site.config.filter((item) => !isNamed(item, 'raft', 'listener')),
    ),
  );
  validate(lines, site, findings);
  return linesText(lines);
}

function raftItems(description: Description, site: Site, host: string, folder: string): readonly HclItem[] {
  const join = (target: Readonly<Record<string, string>>) =>
    block(['retry_join'], settings({ ...target, leader_ca_cert_file: `${folder}/${NODE_FILES.ca}` }));
  if (site.kubernetes) {
    const query = `provider=k8s namespace=${site.kubernetes.namespace} label_selector="${HELM.pods}"`;
    return [...settings({ path: HELM.data }), join({ auto_join: query, leader_tls_servername: host })];
  }
  return [
    ...settings({ path: directoryOf(description, 'data', host), node_id: host }),
    ...site.hosts
      .filter((peer) => peer !== host)
      .map((peer) => join({ leader_api_addr: apiAddr(site, peer) })),
  ];
}

/** Reports each error and warning of the server's loader at the line of the description that caused it. */
function validate(lines: readonly Line[], site: Site, findings: Findings): void {
  // The URL of a hook may be a reference, which only the host can resolve.
  const text = linesText(lines).replace(/(?<=\burl += ")(?:env|file):\/\/[^"\\]*/g, 'https://hook.invalid');
  for (const complaint of loaderMessages(text, site)) {
    const [, line, message = complaint] = /^[^: ]+:(\d+):\d+: (.*)$/s.exec(complaint) ?? [];
    const from = lines[Number(line) - 1]?.from;
    findings.problem(from ? sourcePosition(site.place.file, from) : site.place, message);
  }
}

function loaderMessages(text: string, { kubernetes }: Site): readonly string[] {
  const pod = kubernetes && {
    VAULT_K8S_NAMESPACE: kubernetes.namespace,
    VAULT_K8S_POD_NAME: `${HELM.release}-0`,
    KUBERNETES_SERVICE_HOST: 'kubernetes.default.svc',
    KUBERNETES_SERVICE_PORT: '443',
  };
  const found = new Findings();
  const complaints: string[] = [];
  try {
    parseConfig([{ file: NODE_FILES.config, text }], pod ?? {}, found);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    complaints.push(...error.problems);
  }
  return [...complaints, ...found.warnings].filter((complaint) => !ONLY_ON_THE_HOST.test(complaint));
}
