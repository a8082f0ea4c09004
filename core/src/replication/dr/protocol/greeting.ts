/** Builds the two frames of a DR handshake from the local ledger: the client's hello, and the primary's welcome. */

import type { Env } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { Identity } from '../../link/identity.ts';
import { ABILITIES } from '../../link/program.ts';
import type { Peer } from '../rows.ts';
import { PROTOCOL_VERSION } from './frames.ts';
import type { Hello, Purpose, Welcome } from './handshake.ts';
import { withLineageProof } from './lineage-proof.ts';

const ZERO_HASH = '0'.repeat(64);

/** The head of a cluster that is empty or partially synced, so that no index describes its data. */
export const NO_HEAD: Head = {
  epoch: { counter: 0, id: '0'.repeat(32) },
  index: 0,
  hash: ZERO_HASH,
  root: ZERO_HASH,
  sharedRoot: ZERO_HASH,
  localRoot: ZERO_HASH,
  time: 0,
};

/**
 * Builds a hello. It has no epochs and no head during an initial sync or an unfinished Merkle sync, because such data matches no
 * history.
 */
export function helloOf(
  env: Env,
  identity: Identity,
  secondaryId: string,
  purpose: Purpose,
  ledger: BarrierControl['ledger'] | undefined,
): Hello {
  const whole = ledger?.repairing() === false;
  return {
    kind: 'hello',
    version: PROTOCOL_VERSION,
    software: identity.software,
    ...(identity.apiLevel && { apiLevel: identity.apiLevel }),
    abilities: ABILITIES,
    purpose,
    setId: identity.setId,
    clusterId: identity.clusterId,
    instanceId: identity.instanceId,
    secondaryId,
    epochs: whole ? ledger.epochs() : [],
    head: whole ? ledger.head() : NO_HEAD,
    time: env.clock.now(),
    apiAddress: identity.apiAddress,
    clusterAddresses: identity.clusterAddresses,
    ...(identity.clusterName !== undefined && { clusterName: identity.clusterName }),
  };
}

type WelcomeDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly self: Peer;
  readonly software: string;
  readonly apiLevel?: string | undefined;
};

/**
 * Builds the primary's response to an admitted `hello`. It includes a lineage proof, which shows that the primary has the
 * replication set's keys.
 */
export function welcomeTo(hello: Hello, { env, barrier, self, software, apiLevel }: WelcomeDeps): Welcome {
  const { clusterId, clusterName, apiAddress, clusterAddresses } = self;
  return withLineageProof(barrier, {
    kind: 'welcome',
    version: PROTOCOL_VERSION,
    software,
    ...(apiLevel && { apiLevel }),
    ...(hello.interleaves && { interleaves: true, measures: true }),
    abilities: ABILITIES,
    clusterId,
    ...(clusterName !== undefined && { clusterName }),
    epochs: barrier.ledger.epochs(),
    head: barrier.ledger.head(),
    time: env.clock.now(),
    apiAddress,
    clusterAddresses,
  });
}
