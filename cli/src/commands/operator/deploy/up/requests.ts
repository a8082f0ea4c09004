/** Requests to the nodes of a deployment, and which of their failures are temporary. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isTransientStatus } from '@holdfast/api/retry';
import type { Description } from '@holdfast/server/deploy/description';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { parseAddress } from '../../../../client/address.ts';
import { Client } from '../../../../client/client.ts';
import { proxies } from '../../../../client/connect.ts';
import { ApiError, decodedErrors, TransportError } from '../../../../client/errors.ts';
import { tlsFiles } from '../../../../client/tls-files.ts';
import type { TransportSettings } from '../../../../client/transport.ts';
import type { BaseCall } from '../../../../command.ts';
import { variable } from '../../../../environment.ts';
import { RequestError } from '../../../../failure.ts';
import type { Tree } from '../../../../output/tree.ts';

/** A request to one node. With a body it is a POST, and a path that ends with a slash is listed. */
export type NodeRequest = {
  readonly address: string;
  readonly path: string;
  readonly token?: string;
  readonly body?: Tree | undefined;
  readonly timeoutMs?: number;
};

/** Sends a request and returns the JSON of the response. Throws RequestError. */
export type Send = <T>(request: NodeRequest) => Promise<T>;

/** Thrown while the condition that a step waits for does not hold yet. */
export class Pending extends RequestError {}

class Redirected extends RequestError {}

export const DR = 'sys/replication/dr';
export const HEALTH = 'sys/health';

const REQUEST_MS_MAX = 60_000;
const HEALTH_MS_MAX = 10_000;

/** Returns a `Send` that trusts the deployment's CA, and neither retries nor follows redirects. */
export function sender(
  { host, program }: Pick<BaseCall, 'host' | 'program'>,
  { sites }: Description,
  folder: string,
): Send {
  const transport: TransportSettings = {
    tls: tlsFiles({
      ...{ caCert: join(folder, LAYOUT.ca), caCertBytes: '', caPath: '', serverName: '', skipVerify: false },
      clientCert: variable(host.env, 'CLIENT_CERT') ?? '',
      clientKey: variable(host.env, 'CLIENT_KEY') ?? '',
    }),
    maxRetries: 0,
    timeoutMs: REQUEST_MS_MAX,
    proxyEnv: proxies(host),
    pause: (ms) => sleep(ms),
    // Behind a service, only a new connection reaches another pod.
    ...(sites.every(({ kubernetes }) => kubernetes === undefined) && { keepsAlive: true }),
  };
  return async ({
    address,
    path,
    token = '',
    body,
    timeoutMs = path === HEALTH ? HEALTH_MS_MAX : REQUEST_MS_MAX,
  }) => {
    const client = new Client({
      ...{ address: parseAddress(address), transport: { ...transport, timeoutMs }, token, program },
      ...{ headers: [], wrapTtl: '', generate: undefined, followRedirects: false },
    });
    const answer = await (body === undefined
      ? client.request('GET', path, { query: path.endsWith('/') ? { list: 'true' } : {} })
      : client.request('POST', path, { body }));
    if (answer.location !== undefined) throw new Redirected(`${address} redirects to another node`);
    return parseResponse(address, answer.body);
  };
}

export function parseResponse<T>(address: string, body: string): T {
  try {
    return JSON.parse(body || '{}') ?? {};
  } catch {
    throw new RequestError(`the response of ${address} is not JSON`);
  }
}

export function isTemporary(error: unknown): error is RequestError {
  if (error instanceof TransportError) return error.retryable || error.reason.includes('deadline exceeded');
  if (error instanceof ApiError) return error.status === 412 || isTransientStatus(error.status);
  return error instanceof Pending || error instanceof Redirected;
}

export function hasStatus(error: unknown, ...statuses: readonly number[]): error is ApiError {
  return error instanceof ApiError && statuses.includes(error.status);
}

/** A `catch` handler that returns undefined for these statuses, and rethrows other errors. */
export function allowing(...statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasStatus(error, ...statuses)) throw error;
  };
}

/** Returns an error's message on one line. */
export function reasonOf(error: RequestError): string {
  if (!(error instanceof ApiError)) return error.message;
  return `status ${error.status}: ${(decodedErrors(error.body) ?? []).join('; ').replace(/\s+/g, ' ').trim()}`;
}

/** Like `Promise.all`, but waits for every promise, so that nothing is left running when it rejects. */
export async function allOf<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
