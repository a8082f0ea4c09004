/**
 * The state that a run of `operator deploy up` saves for the next one. A secret is stored here before any server depends on it,
 * so no interruption loses one. The finished state holds no secret.
 */

import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { Description } from '@holdfast/server/deploy/description';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import type { PreparedKeys } from '@holdfast/server/seal/prepared-keys';
import { Failure } from '../../../../failure.ts';
import { readOptional, writeSecret } from './files.ts';

/** The key shares and root token with which a site is initialized. `address` is the node to which they are sent. */
export type SiteKeys = PreparedKeys & { readonly threshold: number; readonly address: string };

export type SiteState = {
  readonly name: string;
  keys?: SiteKeys;
  /** Known once the cluster has accepted the root token, which shows that it was initialized with `keys`. */
  clusterId?: string;
};

/**
 * What is rebuilt: both sites from a backup (`restore`), one `site` from the other, or single `hosts`. A rebuild of `hosts` is
 * never stored: each run derives it from the nodes.
 */
export type Rebuild = {
  readonly kind: 'restore' | 'site' | 'hosts';
  /** The index in `sites` of the site that is, or becomes, the primary. */
  readonly primary: 0 | 1;
  /** The time to restore; '' for the latest backup. */
  time: string;
  /** The point in time of a restore request that was sent and may have succeeded. */
  requested?: string | undefined;
  restoredTo?: string;
  /** What the restore has said about the backup. */
  notices?: readonly string[] | undefined;
  /** The restored cluster was fenced, and leaves its replication set. */
  leavesSet?: true;
  /** The settings of automatic failover that the rebuild has turned off. */
  failover?: Partial<
    Pick<
      AutoFailoverStatus,
      'mode' | 'delay' | 'max_loss' | 'ttl' | 'cooldown' | 'stop_reads' | 'lossless_renewals'
    >
  >;
};

export type State = {
  readonly sites: readonly [SiteState, SiteState];
  /** From `revoking` on, the root token may be invalid. */
  phase: 'configuring' | 'revoking' | 'finished';
  /** The completed steps by their names, each with a fingerprint of its input. */
  readonly done: Record<string, string>;
  pgpKeys: readonly string[];
  /** Present once the second site may have been asked to become a secondary; '' after the token has failed. */
  activationToken?: string;
  readonly rebuild?: Rebuild;
};

/**
 * The format version of the state file. A rebuild has version 2, because an earlier release would take an unfinished rebuild for
 * a first run.
 */
const versionOf = (state: State | undefined) => (state?.rebuild ? 2 : 1);

export function readState(folder: string, { sites: [first, second] }: Description): State {
  const text = readOptional(folder, LAYOUT.upState);
  if (text === undefined)
    return {
      sites: [{ name: first.name }, { name: second.name }],
      phase: 'configuring',
      done: {},
      pgpKeys: [],
    };
  const path = join(folder, LAYOUT.upState);
  const state = parseState(text);
  if (state === undefined)
    throw new Failure(
      1,
      `${path} is damaged, or from a later version. Keep it: it may hold the only copy of the key shares.`,
    );
  const names = state.sites.map(({ name }) => name);
  if (names[0] !== first.name || names[1] !== second.name)
    throw new Failure(
      1,
      `${path} belongs to another deployment, whose sites are ${names.join(' and ')}, in this order.`,
    );
  return state;
}

export function writeState(folder: string, state: State): void {
  writeSecret(
    folder,
    LAYOUT.upState,
    JSON.stringify({ version: versionOf(state), checksum: fingerprint(state), state }, undefined, 2),
  );
}

/** Returns the state to save after a completed run, without secrets. */
export function finishedState({ sites: [first, second], pgpKeys }: State): State {
  const withoutKeys = ({ keys: _, ...site }: SiteState) => site;
  return {
    sites: [withoutKeys(first), withoutKeys(second)],
    phase: 'finished',
    done: {},
    pgpKeys,
  };
}

export function fingerprint(value: unknown): string {
  return hash('sha256', JSON.stringify(value));
}

function parseState(text: string): State | undefined {
  try {
    const { version, checksum, state } = JSON.parse(text);
    return version === versionOf(state) && checksum === fingerprint(state) ? state : undefined;
  } catch {
    // The parser's message would quote the secrets.
    return undefined;
  }
}
