/**
 * Sends the same lines (see ../openbao/beside.ts) to Vault, OpenBao and Holdfast, and compares what a client acts on: the status,
 * the durations, and certain words. The rest of an error names a cause, in the words of each server's libraries.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AnyJson, UnavailableError } from '../../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { ROOT } from '../../../../tools/layers.ts';
import { type Certificates, type Server, send, startBoth, vaultServer } from '../openbao/beside.ts';

export type Peer = 'Vault' | 'OpenBao';

/** The outcomes of the peers that differ from Holdfast's. `listed` is the start of a row in docs/clients.md. */
export type Difference = { readonly listed: string; readonly Holdfast: string } & {
  readonly [peer in Peer]?: string;
};

/** A request, or a function that runs once for each server. A request that differs as listed has its difference. */
export type Step = string | readonly [line: string, Difference] | ((server: Server) => unknown);

export type Comparison = {
  /** Each request has to succeed on every server. */
  prepare(...lines: readonly string[]): Promise<void>;
  compare(...steps: readonly Step[]): Promise<void>;
  /** Fails with every difference that is not listed, or not as listed. Returns the number of compared requests. */
  finish(): number;
};

export type Peers = (peers?: readonly Peer[], certificates?: Certificates) => Comparison;

const WORDS = [
  // Vault Agent and Vault Proxy log in again.
  'invalid token',
  // The lifetime watcher of the Go SDK stops renewing.
  'permission denied',
  // The Vault Secrets Operator fetches a new secret.
  'lease not found',
  // Applications tell an ended token or lease from an outage.
  'lease expired',
  'lease is not renewable',
  'invalid lease ID',
  'token not found',
  'bad token',
  'invalid accessor',
  'past the max TTL',
  'wrapping token is not valid or does not exist',
  // A warning: the next renewal will gain nothing.
  'exceeded the effective max_ttl',
];

/** The three servers answer at different moments, so a comparison uses durations of whole hours. */
const STEP_SECONDS = 1800;

const MANUAL = readFileSync(join(ROOT, 'docs/clients.md'), 'utf8');

/** Starts the three servers. Each comparison on them has its own kept values. */
export async function startPeers(t: Cleanup): Promise<Peers> {
  const [Vault, [OpenBao, Holdfast]] = await Promise.all([vaultServer(t), startBoth(t)]);
  const all = { Vault, OpenBao, Holdfast };
  return (peers = ['Vault', 'OpenBao'], certificates = {}) => {
    const servers = (['Holdfast', ...peers] as const).map((name) => ({
      ...all[name],
      name,
      kept: new Map(),
    }));
    const ask = (line: string) =>
      Promise.all(servers.map((server) => send(server, line, certificates).catch(unanswered)));
    const wrong: string[] = [];
    let count = 0;

    async function compareLine(line: string, difference?: Difference): Promise<void> {
      const answers = await ask(line);
      const outcomes = answers.map(outcomeOf);
      const ours = difference?.Holdfast ?? outcomes[0];
      // No 403 of OpenBao says "invalid token".
      const alike = { Holdfast: ours, Vault: ours, OpenBao: ours?.replace('403, invalid token', '403') };
      const isListed = difference === undefined || MANUAL.includes(`\n| ${difference.listed}`);
      count += 1;
      if (isListed && servers.every(({ name }, at) => outcomes[at] === (difference?.[name] ?? alike[name])))
        return;
      const said = answers.map(
        ({ json }, at) =>
          `${servers[at]?.name}: ${outcomes[at]} ${JSON.stringify(json.errors ?? json.warnings)?.slice(0, 240)}`,
      );
      wrong.push([line.slice(0, 160), ...(isListed ? said : ['is not in docs/clients.md'])].join('\n    '));
    }

    return {
      async prepare(...lines) {
        for (const line of lines)
          for (const [at, { status, json }] of (await ask(line)).entries())
            assert.ok(
              status >= 200 && status < 300,
              `${servers[at]?.name}: ${line}: ${status} ${json.errors}`,
            );
      },
      async compare(...steps) {
        for (const step of steps) {
          if (typeof step === 'function') for (const server of servers) await step(server);
          else if (typeof step === 'string') await compareLine(step);
          else await compareLine(...step);
        }
      },
      finish() {
        assert.ok(wrong.length === 0, `\n${wrong.join('\n')}`);
        return count;
      },
    };
  };
}

/** For a request that only prepares the next one. */
export function unjudged(line: string): Step {
  return async (server) => {
    const { status, json } = await send(server, line);
    assert.ok(status < 300, `${line}: ${status} ${json.errors}`);
  };
}

export function untilRefused(line: string): Step {
  return (server) => until(`${line} is refused`, async () => (await send(server, line)).status >= 400);
}

export function post(path: string, body: object = {}): string {
  return `POST ${path} ${JSON.stringify(body)}`;
}

/** The status of a server that is still waiting after two minutes is 0. */
function unanswered(error: unknown): { readonly status: number; readonly json: AnyJson } {
  if (error instanceof UnavailableError) return { status: 0, json: {} };
  throw error;
}

/** Such as `403, invalid token, permission denied` or `200, 2h, renewable`. */
function outcomeOf({ status, json }: { readonly status: number; readonly json: AnyJson }): string {
  const text = [json.errors, json.warnings].flat().join();
  const lease = json.auth ?? (json.lease_id ? json : json.data?.issue_time && json.data);
  const seconds = lease && (lease.lease_duration ?? lease.ttl);
  return [
    status,
    ...WORDS.filter((words) => text.includes(words)),
    ...(lease ? [`${(Math.round(seconds / STEP_SECONDS) * STEP_SECONDS) / 3600}h`] : []),
    ...(lease?.renewable ? ['renewable'] : []),
  ].join(', ');
}
