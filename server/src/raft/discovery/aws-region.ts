/** The AWS region of this machine, for an `auto_join` that names none. */
import { messageOf, parseBool } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { askConfigured, jsonObjectOf } from '../../outside/configured.ts';
import type { Variables } from '../../outside/proxy.ts';

const METADATA_ENDPOINT = 'http://169.254.169.254';
const METADATA_MS_MAX = 2000;

/** The instance metadata comes first, as in Vault: AWS_REGION may name the region of the seal's key. */
export async function regionOfMachine(environment: Variables, signal: Signal): Promise<string> {
  try {
    return await regionOfInstance(environment, signal);
  } catch (error) {
    const region = environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'];
    if (region) return region;
    throw new Fault(`auto_join has no region, and that of this instance is unknown: ${messageOf(error)}`);
  }
}

async function regionOfInstance(environment: Variables, signal: Signal): Promise<string> {
  if (parseBool(environment['AWS_EC2_METADATA_DISABLED'] ?? ''))
    throw new Fault('AWS_EC2_METADATA_DISABLED is set');
  const base = environment['AWS_EC2_METADATA_SERVICE_ENDPOINT'] || METADATA_ENDPOINT;
  const ask = (method: string, path: string, headers: Readonly<Record<string, string>>) =>
    askConfigured({ method, url: new URL(path, base), headers }, signal, METADATA_MS_MAX);
  const session = await ask('PUT', '/latest/api/token', { 'x-aws-ec2-metadata-token-ttl-seconds': '60' });
  const token =
    session.status === 200 ? { 'x-aws-ec2-metadata-token': new TextDecoder().decode(session.body) } : {};
  const reply = await ask('GET', '/latest/dynamic/instance-identity/document', token);
  const region = textAt(jsonObjectOf(reply.body), 'region');
  if (region === '') throw new Fault(`the metadata service returned status ${reply.status} without a region`);
  return region;
}
