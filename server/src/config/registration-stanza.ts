/**
 * Parses the `service_registration` stanza. Earlier releases ignored it, so a mistake in it is recorded as a "restriction"
 * (listed in `findings.unobeyed`): it stops a new node, and an initialized one warns and runs without registration.
 */
import { didYouMean } from '@holdfast/api/suggest';
import { inClusterServer, NOT_IN_A_POD } from '../outside/kubernetes/api.ts';
import type { Environment } from './assemble.ts';
import type { BlockReader } from './block-reader.ts';
import { type ConsulConfig, type ConsulStanza, consulOf, readConsul } from './consul-stanza.ts';
import type { Findings, SourcePosition } from './findings.ts';

export type PodConfig = {
  readonly type: 'kubernetes';
  /** The API server. */
  readonly server: string;
  readonly namespace: string;
  readonly podName: string;
};

export type RegistrationConfig = PodConfig | ConsulConfig;

type PodStanza = {
  readonly type: 'kubernetes';
  readonly namespace: string | undefined;
  readonly podName: string | undefined;
};

export type RegistrationStanza = { readonly place: SourcePosition } & (PodStanza | ConsulStanza);

const NAME = 'service_registration';
const TYPES = ['kubernetes', 'consul'];

/**
 * Parses the service registration stanza. After any error nothing is registered: with a misspelled "scheme", the token would be
 * sent in the clear.
 */
export function readRegistration(file: BlockReader): RegistrationStanza | undefined {
  const { findings } = file;
  const before = findings.unobeyed.length;
  const stanza = findings.leniently(() => readStanza(file));
  return findings.unobeyed.length === before ? stanza : undefined;
}

function readStanza(file: BlockReader): RegistrationStanza | undefined {
  const { findings } = file;
  const [block, second] = file.blocks(NAME, 1);
  if (second !== undefined) findings.restriction(second.place, `only one "${NAME}" block is permitted`);
  if (block === undefined) return undefined;
  const { place } = block;
  const type = (block.labels[0] ?? '').toLowerCase();
  if (!TYPES.includes(type)) {
    const hint = didYouMean(type, TYPES) || ': use "kubernetes" or "consul"';
    findings.restriction(place, `${NAME} type "${type}" is unknown${hint}`);
    return undefined;
  }
  const reader = file.inner(block.body, ` in ${NAME} "${type}"`);
  const stanza = type === 'consul' ? readConsul(reader) : readPod(reader);
  reader.finish();
  return stanza && { place, ...stanza };
}

/** The registration's configuration from the stanza and the environment. */
export function registrationOf(
  stanza: RegistrationStanza | undefined,
  apiAddr: string,
  environment: Environment,
  findings: Findings,
): RegistrationConfig | undefined {
  if (stanza === undefined) return undefined;
  const config =
    stanza.type === 'consul' ? consulOf(stanza, apiAddr, environment) : podOf(stanza, environment);
  if ('type' in config) return config;
  findings.restriction(stanza.place, `${NAME} "${stanza.type}" ${config.mistake}`);
  return undefined;
}

function readPod(reader: BlockReader): PodStanza {
  return {
    type: 'kubernetes',
    namespace: reader.given('namespace')?.value,
    podName: reader.given('pod_name')?.value,
  };
}

function podOf(stanza: PodStanza, environment: Environment): PodConfig | { readonly mistake: string } {
  // OpenBao's chart sets the same variables with its own prefix.
  const variable = (name: string) => environment[`VAULT_K8S_${name}`] || environment[`BAO_K8S_${name}`];
  const namespace = (variable('NAMESPACE') || stanza.namespace)?.trim();
  const podName = (variable('POD_NAME') || stanza.podName)?.trim();
  const server = inClusterServer(environment);
  if (!namespace) return { mistake: 'needs "namespace" or VAULT_K8S_NAMESPACE' };
  if (!podName) return { mistake: 'needs "pod_name" or VAULT_K8S_POD_NAME' };
  if (server === undefined) return { mistake: `works only in a pod: ${NOT_IN_A_POD}` };
  return { type: 'kubernetes', server, namespace, podName };
}
