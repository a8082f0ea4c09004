/** Builds the facts of a deployment whose primary is `a`, and whose DR secondary is `b`. */

import type { BackupRow } from '../../backup.ts';
import { LINK, type Words } from '../../checks.ts';
import type { AnyStatus } from '../../dr-status.ts';
import type { Check, CheckState } from '../../failover.ts';
import type { NodeHealth } from '../../node-health.ts';
import type { Site, Survey } from '../../survey/survey.ts';

/** `T` with only the fields that matter to a test, at any depth. */
type Sketch<T> = T extends object ? { readonly [field in keyof T]?: Sketch<T[field]> } : T;

export type Status = Sketch<AnyStatus>;
export type Node = Partial<NodeHealth>;

export const DOWN: Node = { state: 'down' };
export const SEALED: Node = { state: 'sealed' };

export function site(name: string, state: Site['state'], status?: Status, ...nodes: Node[]): Site {
  return {
    cluster_name: name,
    cluster_id: name,
    api_address: `https://${name}1`,
    isAsked: false,
    state,
    epoch: state === 'serving' && name === 'a' ? 2 : 1,
    hasAllNodes: true,
    nodes: [0, 1, 2].map((at) => ({
      api_address: `https://${name}${at + 1}`,
      state: at === 0 ? 'active' : 'standby',
      raft: true,
      faults: [],
      ...nodes[at],
    })),
    status: status && ({ verdict: { checks: [] }, ...status } as AnyStatus),
  };
}

export const PROTECTED: Status = {
  protection: { protected: true, known: 1, connected: 1 },
  secondaries: [{ cluster_name: 'b', connection_status: 'connected' }],
};
export const ALONE: Status = { protection: { known: 1, connected: 0 }, secondaries: [] };
export const PROMOTED: Status = {
  ...ALONE,
  protection: { known: 0, connected: 0 },
  lost_writes: { state: 'unknown' },
};
export const check = (
  one: { go(reason: string): Check } & Record<'warn' | 'stop', (wordsOf: () => Words) => () => Check>,
  state: CheckState = 'warn',
): Status => ({
  verdict: {
    checks: [state === 'go' ? one.go('Why.') : one[state](() => ({ reason: 'Why.', remedy: 'Remedy.' }))()],
  },
});
export const CUT = check(LINK);
export const ARMED: Status = { ...CUT, auto_failover: { mode: 'on', armed: true, delay: 30 } };

export const a = (status: Status = {}, ...nodes: Node[]) =>
  site('a', 'serving', { ...PROTECTED, ...status }, ...nodes);
export const b = (status: Status = {}, ...nodes: Node[]) =>
  site('b', 'standby', { serving: { cluster_id: 'a' }, ...status }, ...nodes);
export const dead = (name: string) => site(name, 'unreachable', undefined, DOWN, DOWN, DOWN);
export const backups = (...rows: Sketch<BackupRow>[]) => ({ backups: rows as BackupRow[] });
export const of = (...sites: Site[]): Survey => ({
  now: 0,
  asked: { api_address: 'https://asked', state: 'standby' },
  isDenied: false,
  readsOtherSites: true,
  ...backups({}),
  sites,
});
