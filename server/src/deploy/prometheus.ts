/**
 * Generates the Prometheus configuration and alert rules of a deployment. Prometheus scrapes every node. Pods are reachable only
 * inside their cluster, so a site on Kubernetes has a file of its own.
 */
import { basename } from 'node:path';
import { stringify } from 'yaml';
import { hostPortText } from '../config/address.ts';
import { asset } from './assets.ts';
import { apiAddr, type Description, type Site } from './description.ts';
import { GENERATED_NOTICE, HELM, LAYOUT } from './layout.ts';

/** The expression of the rule in alerts.yml that gives each node its URL, and its indentation. */
const NODE_URLS = /(?<=record: holdfast:node\n +expr: \|\n)( +).*\n(?:\1.*\n)*/;
const STATUS_ADVICE =
  /'(holdfast operator dr status -brief)'(?: against the API port of a node that is up)?/g;
const LIVE_NODE = '{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}';

/** Returns the text of each file, by path. */
export function prometheusFiles(description: Description): Readonly<Record<string, string>> {
  const files: Record<string, string> = { [LAYOUT.alerts]: alertRules(description) };
  const onHosts = description.sites
    .filter(({ kubernetes }) => kubernetes === undefined)
    .map(({ name, hosts, ports }) => ({
      targets: hosts.map((host) => hostPortText({ host, port: ports.metrics })),
      labels: { site: name },
    }));
  if (onHosts.length > 0) files[LAYOUT.prometheus] = configuration(description, { static_configs: onHosts });
  for (const site of description.sites) {
    if (site.kubernetes)
      files[LAYOUT.podPrometheus(site.name)] = configuration(
        description,
        pods(site, site.kubernetes.namespace),
        site.hosts[0],
      );
  }
  return files;
}

/**
 * Adapts alerts.yml to this deployment. An alert's link and command use the URL of a running node, because the load balancer has
 * no backend while the primary is down. If no node is up, they use a site that this Prometheus does not scrape, or else the site
 * that began as the DR secondary.
 */
function alertRules({ sites }: Description): string {
  const up = ({ name }: Site) => `up{job="holdfast",site="${name}"}`;
  const atFirstHost = (series: string, site: Site) =>
    `label_replace(${series}, "url", "${apiAddr(site, site.hosts[0] ?? '')}", "", "")`;
  const running = (site: Site) =>
    site.kubernetes
      ? atFirstHost(`${up(site)} == 1`, site)
      : `label_replace(${up(site)} == 1, "url", "https://$1:${site.ports.api}", "instance", "(.+):[0-9]+")`;
  const [first, second] = sites;
  const lines = [
    running(first),
    `or ${running(second)}`,
    `or on () ${atFirstHost(`absent(${up(first)})`, first)}`,
    `or on () ${atFirstHost('vector(0)', second)}`,
  ];
  return asset('alerts')
    .replace(STATUS_ADVICE, `'$1 -address=${LIVE_NODE}'`)
    .replace(NODE_URLS, (_, indent) => lines.map((line) => `${indent}${line}\n`).join(''));
}

function pods({ name, ports }: Site, namespace: string): object {
  return {
    kubernetes_sd_configs: [
      { role: 'pod', namespaces: { names: [namespace] }, selectors: [{ role: 'pod', label: HELM.pods }] },
    ],
    relabel_configs: [
      { source_labels: ['__address__'], regex: `.+:${ports.api}`, action: 'keep' },
      {
        source_labels: ['__address__'],
        regex: `(.+):${ports.api}`,
        target_label: '__address__',
        replacement: `$1:${ports.metrics}`,
      },
      { source_labels: ['__meta_kubernetes_pod_name'], target_label: 'instance', replacement: `${name}/$1` },
      { target_label: 'site', replacement: name },
    ],
  };
}

function configuration({ alertmanagers }: Description, targets: object, serverName?: string): string {
  const job = {
    job_name: 'holdfast',
    scheme: 'https',
    metrics_path: '/v1/sys/metrics',
    params: { format: ['prometheus'] },
    tls_config: { ca_file: basename(LAYOUT.prometheusCa), server_name: serverName },
    ...targets,
  };
  const receivers = alertmanagers
    .map((address) => new URL(address))
    .map(({ protocol, host }) => ({ scheme: protocol.slice(0, -1), static_configs: [{ targets: [host] }] }));
  const all = {
    global: { scrape_interval: '15s', evaluation_interval: '15s' },
    rule_files: [basename(LAYOUT.alerts)],
    ...(receivers.length > 0 && { alerting: { alertmanagers: receivers } }),
    scrape_configs: [job],
  };
  return GENERATED_NOTICE + stringify(all, { version: '1.1' });
}
