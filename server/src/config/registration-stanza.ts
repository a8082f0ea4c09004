/** Parses the `service_registration` stanza. */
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
  /** The number of pods in the StatefulSet, if the first of them is to be selected while all are empty. */
  readonly replicas?: number;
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

/** Returns undefined while the stanza's token is unavailable, so nothing is registered. */
export function readRegistration(file: BlockReader): RegistrationStanza | undefined {
  const { findings } = file;
  const before = findings.unobeyed.length;
  const [block, second] = file.blocks(NAME, 1);
  if (second !== undefined) findings.problem(second.place, `only one "${NAME}" block is permitted`);
  if (block === undefined) return undefined;
  const { place } = block;
  const type = (block.labels[0] ?? '').toLowerCase();
  if (!TYPES.includes(type)) {
    const hint = didYouMean(type, TYPES) || ': use "kubernetes" or "consul"';
    findings.problem(place, `${NAME} type "${type}" is unknown${hint}`);
    return undefined;
  }
  const reader = file.inner(block.body, ` in ${NAME} "${type}"`);
  const stanza = type === 'consul' ? readConsul(reader) : readPod(reader);
  reader.finish();
  return stanza && findings.unobeyed.length === before ? { place, ...stanza } : undefined;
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
  const text = `${NAME} "${stanza.type}" ${config.mistake}`;
  // A pod's variables are missing when its data is opened elsewhere.
  if (stanza.type === 'kubernetes') findings.unavailable(stanza.place, text);
  else findings.problem(stanza.place, text);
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
  const replicas = environment['VAULT_K8S_REPLICAS'];
  if (replicas && !/^[1-9]\d?$/.test(replicas))
    return { mistake: `needs a number from 1 to 99 in VAULT_K8S_REPLICAS, not "${replicas}"` };
  return { type: 'kubernetes', server, namespace, podName, ...(replicas && { replicas: Number(replicas) }) };
}
