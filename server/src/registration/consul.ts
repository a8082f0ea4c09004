/** `service_registration "consul"`: a service with Vault's tags, and a TTL check that passes while this node is unsealed. */
import { readFile } from 'node:fs/promises';
import { certificatesPem, pemText } from '@holdfast/api/pem';
import type { Signal } from '@holdfast/core/base/env';
import { statusFault } from '@holdfast/core/base/outage';
import type { ConsulAgent, ConsulConfig } from '../config/consul-stanza.ts';
import { callConfigured, quoted } from '../outside/configured.ts';
import { filesBelow } from '../outside/system-cas.ts';
import type { Trust } from '../outside/trust.ts';
import type { Registry, ServiceState } from './registry.ts';

export function consulService(config: ConsulConfig): Registry {
  const { agent, id, checkTtlMs } = config;
  const checkId = `${id}:vault-sealed-check`;
  const refresh = (state: ServiceState, signal: Signal) =>
    put(agent, `check/update/${encodeURIComponent(checkId)}`, statusOf(state), signal);
  return {
    entry: `Consul service ${id}`,
    // One update may fail or be late without the check expiring.
    refreshMs: checkTtlMs / 3,
    async publish(state, signal) {
      const service = {
        ...{ ID: id, Name: config.name, Address: config.address, Port: config.port },
        Tags: [...config.tags, ...tagsOf(state)],
        Meta: { ...config.meta, 'external-source': 'vault' },
        // Register the check together with the service, which would count as healthy for as long as it had none.
        Check: {
          ...{ CheckID: checkId, Name: 'Vault Sealed Status', Notes: 'Passes while the node is unsealed' },
          ...{ TTL: `${checkTtlMs}ms`, Status: statusOf(state).Status },
        },
      };
      await put(agent, 'service/register', service, signal);
      // The agent keeps the status of a check that it already has.
      await refresh(state, signal);
    },
    refresh,
    withdraw: (signal) => put(agent, `service/deregister/${encodeURIComponent(id)}`, undefined, signal),
  };
}

function tagsOf({ active, performanceStandby, initialized }: ServiceState): readonly string[] {
  return [
    active ? 'active' : 'standby',
    ...(performanceStandby ? ['performance-standby'] : []),
    ...(initialized ? ['initialized'] : []),
  ];
}

function statusOf({ sealed }: ServiceState) {
  return sealed
    ? { Status: 'critical', Output: 'Vault Sealed' }
    : { Status: 'passing', Output: 'Vault Unsealed' };
}

async function put(
  agent: ConsulAgent,
  path: string,
  body: object | undefined,
  signal: Signal,
): Promise<void> {
  const url = new URL(`${agent.url}/v1/agent/${path}`);
  if (agent.namespace !== '') url.searchParams.set('ns', agent.namespace);
  if (agent.partition !== '') url.searchParams.set('partition', agent.partition);
  const token = (await fileText(agent.tokenFile)).trim() || agent.token;
  const headers = {
    'content-type': 'application/json',
    ...(token && { 'x-consul-token': token }),
    ...(agent.basicAuth && { authorization: `Basic ${Buffer.from(agent.basicAuth).toString('base64')}` }),
  };
  const tls = url.protocol === 'https:' ? await tlsOf(agent) : undefined;
  const { socketPath } = agent;
  const request = { method: 'PUT', url, headers, body: JSON.stringify(body ?? {}), tls, socketPath };
  const reply = await callConfigured({ ...request, isRetriedByCaller: true }, signal);
  if (reply.status === 200) return;
  throw statusFault(
    reply.status,
    `Consul returned status ${reply.status}: ${quoted(new TextDecoder().decode(reply.body))}`,
  );
}

async function tlsOf({
  caFile,
  certFile,
  keyFile,
  serverName,
  minVersion,
  skipVerify,
}: ConsulAgent): Promise<Trust> {
  return {
    ...{ serverName, minVersion, skipVerify },
    ...(caFile && {
      ca: (await Promise.all(filesBelow(caFile).map(fileText))).map(certificatesPem).join(''),
    }),
    ...(certFile && { cert: await fileText(certFile), key: await fileText(keyFile) }),
  };
}

async function fileText(path: string): Promise<string> {
  return path === '' ? '' : pemText(await readFile(path), path);
}
