/**
 * Values of HashiCorp's Helm chart for a site on Kubernetes. The chart gives `vault` and `vault-active` one type, so a site
 * gets its load balancer from a manifest of its own. A site that was first generated without that manifest keeps the chart's
 * services and volume sizes: an upgrade would delete its load balancer, and claim templates are immutable.
 */
import { parseDocument, stringify } from 'yaml';
import { API_PORT, CLUSTER_PORT } from '../config/address.ts';
import { AUDIT_LIMIT } from '../config/size-limit.ts';
import { asset } from './assets.ts';
import { apiAddr, type Description, directoryOf, type Site } from './description.ts';
import type { Draft } from './draft.ts';
import { isNamed } from './hcl-items.ts';
import { GENERATED_NOTICE, HELM, LAYOUT } from './layout.ts';
import { readLock } from './lock.ts';

/** Helm and kubectl read YAML 1.1, in which more words need quotes. */
const YAML = { version: '1.1' } as const;

/** The audit log's size limit, as a percentage of its own volume. */
const AUDIT_PERCENT = 80;

const LOAD_BALANCER = {
  type: 'LoadBalancer',
  // Preserves the source address, because the servers accept the PROXY protocol only from HAProxy's.
  externalTrafficPolicy: 'Local',
  // A pod is not ready before it is initialized.
  publishNotReadyAddresses: true,
};

/** Without these a cloud gives the load balancer a public address, where anyone could initialize the new cluster. */
const INTERNAL = {
  'service.beta.kubernetes.io/aws-load-balancer-internal': 'true',
  'service.beta.kubernetes.io/azure-load-balancer-internal': 'true',
  'networking.gke.io/load-balancer-type': 'Internal',
};

/**
 * Adds a site's Helm values and its load balancer manifest to `draft`, the files that this run will write. `config` is the
 * server's HCL configuration.
 */
export function draftHelmFiles(
  description: Description,
  site: Site,
  { image, namespace }: NonNullable<Site['kubernetes']>,
  host: string,
  config: string,
  draft: Draft,
): void {
  const values = parseDocument(asset('helm').replace(/^(?:#.*\n)+/, ''), YAML);
  const colon = image.lastIndexOf(':');
  values.setIn(['server', 'image'], { repository: image.slice(0, colon), tag: image.slice(colon + 1) });
  // Pods have the paths of hosts, because both sites share the witness block and the audit devices.
  const folder = directoryOf(description, 'config', host);
  values.addIn(['server', 'volumeMounts'], { name: 'files', mountPath: folder, readOnly: true });
  const auditStorage = { enabled: true, mountPath: description.directories.log };
  values.setIn(['server', 'auditStorage'], { ...auditStorage, size: '20Gi' });
  if (!site.config.some((item) => isNamed(item, AUDIT_LIMIT.setting)))
    values.setIn(['server', 'extraEnvironmentVars', AUDIT_LIMIT.variable], `${AUDIT_PERCENT}%`);
  values.setIn(['server', 'ha', 'replicas'], site.voters);
  values.setIn(['server', 'ha', 'apiAddr'], apiAddr(site, host));
  values.setIn(['server', 'ha', 'raft', 'config'], config);

  const [valuesPath, servicePath] = [LAYOUT.helm(site.name), LAYOUT.helmService(site.name)];
  const lock = readLock(draft);
  const wasGenerated = (path: string) => (lock === undefined ? draft.has(path) : path in lock.files);
  if (wasGenerated(valuesPath) && !wasGenerated(servicePath)) {
    values.deleteIn(['server', 'dataStorage']);
    values.setIn(['server', 'auditStorage'], auditStorage);
    values.setIn(['server', 'service'], {
      ...LOAD_BALANCER,
      annotations: INTERNAL,
      standby: { enabled: false },
    });
    draft.notes.push(
      `Site "${site.name}" keeps its volume sizes and load balancers, so that Helm can upgrade it. To change them, see docs/upgrading.md#kubernetes-sites.`,
    );
  } else {
    draft.want(servicePath, GENERATED_NOTICE + stringify(activeService(namespace), YAML));
    if (!wasGenerated(servicePath))
      draft.notes.push(
        `Site "${site.name}" gets its load balancer from ${servicePath}. Apply it with kubectl.`,
      );
  }
  draft.want(valuesPath, GENERATED_NOTICE + values.toString({ lineWidth: 0, blockQuote: 'literal' }));
}

/** The load balancer service of a site. It has the name, ports and selector of the chart's service. */
function activeService(namespace: string): object {
  const labels = {
    'app.kubernetes.io/name': 'vault',
    'app.kubernetes.io/instance': HELM.release,
    'vault-active': 'true',
  };
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `${HELM.release}-active`, namespace, labels, annotations: INTERNAL },
    spec: {
      ...LOAD_BALANCER,
      ports: [
        { name: 'https', port: API_PORT },
        { name: 'https-internal', port: CLUSTER_PORT },
      ],
      selector: { ...labels, component: 'server' },
    },
  };
}
