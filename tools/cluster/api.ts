/** A plain client of the API, independent of our own CLI. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';

export type ApiOptions = {
  readonly address: string;
  readonly caFile: string;
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** By default each call has a connection of its own. */
  readonly agent?: Agent;
  /** Address of this machine that the call comes from. */
  readonly localAddress?: string;
  /** The client's certificate chain and key, in PEM. */
  readonly shows?: { readonly cert: string; readonly key: string };
};

/** An answer of a shape that the reader knows. */
// biome-ignore lint/suspicious/noExplicitAny: tests and demo look into answers of many shapes
export type AnyJson = any;

export type Answer = {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly text: string;
  /** Parsed body; an empty object when there was none or it was not JSON. */
  readonly json: AnyJson;
};

/** The server cannot answer for now, as during a start or an election. Only such an error is worth another attempt. */
export class UnavailableError extends Error {
  override readonly name = 'UnavailableError';
}

const CONNECTION_ERRORS = ['ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH'];

/** Whether `error` is an `UnavailableError`, or Node's error for a connection that has failed. */
export function isUnavailable(error: unknown): boolean {
  if (error instanceof UnavailableError) return true;
  return error instanceof Error && 'code' in error && CONNECTION_ERRORS.includes(String(error.code));
}

/** Returns the body of a 2xx response. A 5xx, or the redirect of a standby node, is an `UnavailableError`. */
export function successOf(request: string, { status, text, json }: Answer): AnyJson {
  const failure = `${request}: ${status} ${text}`;
  if (status >= 500 || status === 307) throw new UnavailableError(failure);
  assert.ok(status >= 200 && status < 300, failure);
  return json;
}

/** An agent that keeps its connections. */
export function keptAlive(caFile: string): Agent {
  return new Agent({ ca: readFileSync(caFile), keepAlive: true });
}

const agents = new Map<string, Agent>();

function agentFor(caFile: string): Agent {
  return agents.getOrInsertComputed(caFile, () => new Agent({ ca: readFileSync(caFile), keepAlive: false }));
}

/** Sends `body` as JSON, or unchanged if it is a string or a buffer. Rejects if there is no response. */
export function callApi(options: ApiOptions, method: string, path: string, body?: unknown): Promise<Answer> {
  const url = new URL(path.startsWith('/') ? path : `/v1/${path}`, options.address);
  const payload =
    body === undefined || typeof body === 'string' || body instanceof Buffer ? body : JSON.stringify(body);
  return new Promise((resolve, reject) => {
    const sent = request(
      url,
      {
        method,
        agent: options.agent ?? agentFor(options.caFile),
        timeout: options.timeoutMs ?? 60_000,
        signal: options.signal,
        ...options.shows,
        ...(options.localAddress !== undefined && { localAddress: options.localAddress }),
        headers: {
          ...(options.token !== undefined && { 'x-vault-token': options.token }),
          ...(payload !== undefined && {
            'content-type': 'application/json',
            'content-length': Buffer.byteLength(payload),
          }),
          ...options.headers,
        },
      },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('error', reject);
        response.once('end', () => {
          const text = Buffer.concat(chunks).toString('utf8');
          resolve({ status: response.statusCode ?? 0, headers: response.headers, text, json: parse(text) });
        });
      },
    );
    sent.once('timeout', () => sent.destroy(new UnavailableError(`${method} ${path}: no answer in time`)));
    sent.once('error', reject);
    sent.end(payload);
  });
}

/** Calls a listener without TLS. Returns the body, and rejects unless the status is 2xx. */
export async function callPlain(
  address: string,
  path: string,
  token = '',
  method = 'GET',
  body?: unknown,
): Promise<AnyJson> {
  const answer = await fetch(`${address}/v1/${path}`, {
    method,
    headers: { 'content-type': 'application/json', ...(token !== '' && { 'x-vault-token': token }) },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`);
  return text === '' ? {} : JSON.parse(text);
}

/** The entries of an audit log or an export. Throws if a line is no JSON. */
export function jsonLines(text: string): readonly AnyJson[] {
  const lines = text.trim().split('\n');
  return lines.map((line) => JSON.parse(line));
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return {};
  }
}
