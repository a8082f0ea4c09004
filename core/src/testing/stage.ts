/** A complete server over an in-memory disk, in a simulated environment. */

import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import { parseWarnings, WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import { text } from '../base/bytes.ts';
import type { Outside } from '../base/outside.ts';
import { Fault } from '../base/refusal.ts';
import { type TestEnv, testEnv, untilIdle } from '../base/testing/env.ts';
import { unreachableOutside } from '../base/testing/outside.ts';
import type { OpenDevice } from '../model/audit/device.ts';
import type { Backend } from '../model/logical/backend.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { HANDLERS, handlersOf } from '../node/handlers.ts';
import { createVault, type VaultDeps } from '../node/vault.ts';
import type { CoreConfig } from '../requests/kernel/core.ts';
import type { StorageEngine } from '../storage/engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../storage/engine/memory.ts';
import { openLedger } from '../storage/ledger/open.ts';
import { wrapped } from '../storage/ledger/testing/world.ts';

const HOUR_MS = 3_600_000;

export type Staged = {
  readonly env?: TestEnv;
  readonly config?: Partial<CoreConfig>;
  readonly disk?: MemoryDisk;
  /** The engine in place of one over `disk`. */
  readonly engine?: StorageEngine;
  readonly clusterName?: string | undefined;
  /** The share and the root token of a cluster that is on the disk already. */
  readonly known?: { readonly key: string | undefined; readonly token: string };
  readonly outside?: Outside;
  readonly openAuditDevice?: OpenDevice;
  readonly backends?: readonly Backend[];
};

const absent = (what: string) => () => Promise.reject(new Fault(what));

/** The edges of a node that has no peer, no audit device and no external service. */
export const NO_EDGES = {
  outside: unreachableOutside,
  handlers: HANDLERS,
  network: { connect: absent('nobody is there'), listen: async () => ({ close: async () => undefined }) },
  unwrapAtPrimary: absent('nobody is there'),
  openAuditDevice: absent('there is no audit device'),
  openLocalRecord: undefined,
  metrics: () => ({ contentType: 'text/plain', text: '' }),
  hostInfo: async () => ({}),
} satisfies Partial<VaultDeps>;

/** The configuration of the node `name`. */
export function configOf(name: string, clusterName?: string): CoreConfig {
  return {
    apiAddress: `https://${name}.test:8200`,
    clusterAddress: `https://${name}.test:8201`,
    clusterName,
    defaultLeaseTtlMs: 768 * HOUR_MS,
    maxLeaseTtlMs: 768 * HOUR_MS,
    apiLevel: '2.0.1',
    version: '0.1.0',
    buildDate: '2024-01-01T00:00:00Z',
    storageType: 'inmem',
    haEnabled: false,
    logLevel: 'info',
    unauthenticatedAccess: [],
    rawStorageEndpoint: false,
    sanitized: {},
  };
}

/** An unsealed primary, whose storage can be held and made unreadable. */
export async function stage({ disk = new MemoryDisk(), clusterName, known, ...more }: Staged = {}) {
  const env = more.env ?? testEnv();
  const inner = more.engine ?? memoryEngine('inmem', disk);
  const state = { unreadable: 'nothing', listening: 0, held: 'nothing', release() {} };
  const waitWhileHeld = async (row: string): Promise<void> => {
    if (!row.includes(state.held)) return;
    await new Promise<void>((resolve) => {
      state.release = resolve;
    });
  };
  const engine = wrapped(inner, {
    get: (row) =>
      row.endsWith(state.unreadable) ? Promise.reject(new Fault('cannot be read')) : inner.get(row),
    range: async (range) => {
      await waitWhileHeld(range.from);
      return inner.range(range);
    },
  });
  const vault = await createVault({
    ...NO_EDGES,
    env,
    ledger: await openLedger(engine, await engine.acquire(), env),
    config: { ...configOf('a', clusterName), ...more.config },
    outside: more.outside ?? unreachableOutside,
    handlers: more.backends ? handlersOf(more.backends) : HANDLERS,
    network: {
      ...NO_EDGES.network,
      listen: async () => {
        state.listening += 1;
        return {
          close: async () => {
            // Connections take a few event loop iterations to close.
            for (let n = 0; n < 50; n++) await untilIdle();
            state.listening -= 1;
          },
        };
      },
    },
    openAuditDevice: more.openAuditDevice ?? NO_EDGES.openAuditDevice,
  });
  let token = '';
  const callAs = async (
    token: string,
    operation: OperationName,
    path: string,
    body: Json = {},
    wrapTtlMs?: number,
  ) => {
    const request = { id: `request ${path}`, operation, path, body, token: token || undefined, wrapTtlMs };
    const answer = await vault.handle(testRequest(request));
    const bytes = text(answer.body);
    const warnings = parseWarnings(answer.headers[WARNINGS_HEADER]);
    return {
      status: answer.status,
      json: JSON.parse(bytes || '{}'),
      ...(warnings.length > 0 && { warnings }),
    };
  };
  const call = (operation: OperationName, path: string, body: Json = {}, wrapTtlMs?: number) =>
    callAs(token, operation, path, body, wrapTtlMs);
  /** The body of a response that must be a success. */
  const must = async (...request: Parameters<typeof call>) => {
    const { status, json } = await call(...request);
    assert.ok(status < 300, `${request[1]}: ${JSON.stringify(json)}`);
    return json;
  };
  const made = await call('update', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  const [key] = made.json['keys'] ?? [known?.key];
  const unseal = () => call('update', 'sys/unseal', { key });
  assert.equal((await unseal()).json['sealed'], false);
  token = known?.token ?? String(made.json['root_token']);
  if (known === undefined) await call('update', 'sys/replication/dr/primary/enable');
  assert.equal(state.listening, 1);
  return { vault, env, state, call, callAs, must, unseal, known: { key, token } };
}
