/** Hooks as a server builds them from its configuration file. */
import assert from 'node:assert/strict';
import type { HookEvent } from '@holdfast/api/hooks';
import { createScope } from '@holdfast/core/base/scope';
import type { HookEdge, HookOutcome } from '@holdfast/core/replication/operations/hooks/edge';
import { parseConfig } from '../../config/load.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { hookEdge } from '../edge.ts';

export const EVENT: HookEvent = {
  id: 'event-1',
  type: 'dr.promote',
  timestamp: '2024-01-01T00:00:00Z',
  set: 'set-1',
  epoch: 2,
  sequence: 1,
  role: 'primary',
  cluster_id: 'id-b',
  cluster_name: 'b',
  api_address: 'https://b.test:8200',
  cluster_addresses: ['b1.test:8201', 'b2.test:8201'],
  public_address: '',
};

export function edgeOf(text: string): HookEdge {
  const base = { file: 'base.hcl', text: 'storage "inmem" {}\nlistener "tcp" {\n tls_disable = true\n}' };
  return hookEdge(systemEnv(), parseConfig([{ file: 'c.hcl', text }, base], {}));
}

export function execStanza(
  command: readonly string[],
  env: Readonly<Record<string, string>> = {},
  more = '',
): string {
  const variables = Object.entries(env).map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`);
  return `hook "exec" {\n command = ${JSON.stringify(command)}\n env = {\n${variables.join('')}}\n${more}\n}`;
}

/** One attempt of the first hook in `text`. */
export function runHook(text: string, event: Partial<HookEvent> = {}): Promise<HookOutcome> {
  const [hook = assert.fail('no hook')] = edgeOf(text).hooks;
  return hook.run({ ...EVENT, ...event }, createScope().signal);
}
