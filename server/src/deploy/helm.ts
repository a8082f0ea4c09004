/**
 * Values of HashiCorp's Helm chart for a site on Kubernetes, and a manifest with the two objects that the chart cannot make for it.
 * The chart gives `vault` and `vault-active` one type, and gives its cluster role binding the same name in every namespace.
 */
import { parseDocument, stringify } from 'yaml';
import { API_PORT, CLUSTER_PORT } from '../config/address.ts';
import { AUDIT_LIMIT } from '../config/size-limit.ts';
import { asset } from './assets.ts';
import { apiAddr, clusterAddr, type Description, directoryOf, type Site } from './description.ts';
import type { Draft } from './draft.ts';
import { isNamed } from './hcl-items.ts';
import { GENERATED_NOTICE, HELM, LAYOUT } from './layout.ts';

/** Helm and kubectl read YAML 1.1, in which more words need quotes. */
const YAML = { version: '1.1' } as const;

/** The audit log's size limit, as a percentage of its own volume. */
const AUDIT_PERCENT = 80;

/** Without these a cloud gives the load balancer a public address, where anyone could initialize the new cluster. */
const INTERNAL = {
  'service.beta.kubernetes.io/aws-load-balancer-internal': 'true',
  'service.beta.kubernetes.io/azure-load-balancer-internal': 'true',
  'networking.gke.io/load-balancer-type': 'Internal',
};

/**
 * Adds a site's Helm values and its manifest to `draft`, the files that this run will write. `config` is the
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
  values.setIn(['server', 'auditStorage'], {
    enabled: true,
    mountPath: description.directories.log,
    size: '20Gi',
  });
  // An earlier image ignores a variable that it does not know, but refuses such a setting.
  const variables = {
    HOLDFAST_SITE_ADDR: clusterAddr(site, host),
    HOLDFAST_K8S_REPLICAS: String(site.voters),
    ...(!site.config.some((item) => isNamed(item, AUDIT_LIMIT.setting)) && {
      [AUDIT_LIMIT.variable]: `${AUDIT_PERCENT}%`,
    }),
  };
  for (const [name, value] of Object.entries(variables))
    values.setIn(['server', 'extraEnvironmentVars', name], value);
  values.setIn(['server', 'ha', 'replicas'], site.voters);
  values.setIn(['server', 'ha', 'apiAddr'], apiAddr(site, host));
  values.setIn(['server', 'ha', 'raft', 'config'], config);

  draft.want(
    LAYOUT.helm(site.name),
    GENERATED_NOTICE + values.toString({ lineWidth: 0, blockQuote: 'literal' }),
  );
  const objects = [activeService(namespace), tokenReviewBinding(namespace)];
  draft.want(
    LAYOUT.helmService(site.name),
    GENERATED_NOTICE + objects.map((object) => stringify(object, YAML)).join('---\n'),
  );
}

/**
 * The load balancer service of a site, with the name, ports and selector of the chart's. Unlike that, it selects only ready pods,
 * because a pod that hangs cannot take its label back.
 */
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
      type: 'LoadBalancer',
      // Preserves the source address, because the servers accept the PROXY protocol only from HAProxy's.
      externalTrafficPolicy: 'Local',
      ports: [
        { name: 'https', port: API_PORT },
        { name: 'https-internal', port: CLUSTER_PORT },
      ],
      selector: { ...labels, component: 'server' },
    },
  };
}

/** Lets the Kubernetes auth method review the tokens of pods with the server's own service account. */
function tokenReviewBinding(namespace: string): object {
  const apiGroup = 'rbac.authorization.k8s.io';
  return {
    apiVersion: `${apiGroup}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: `${HELM.release}-${namespace}-auth-delegator` },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'system:auth-delegator' },
    subjects: [{ kind: 'ServiceAccount', name: HELM.release, namespace }],
  };
}
