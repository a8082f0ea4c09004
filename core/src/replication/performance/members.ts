/** The clusters of a replication set as they report each other, for the topology. A promotion records their IDs (`gap.ts`). */
import { SECONDARIES_MAX } from '../../base/limits.ts';
import type { FrameReader, FrameWriter } from '../link/frames/wire.ts';
import type { LinkedCluster, PerformanceDeps } from './deps.ts';

export type SetMember = LinkedCluster & {
  /** '' for the primary. */
  readonly secondaryId: string;
  readonly drSecondaries: readonly LinkedCluster[];
};

/** A secondary sends itself, and a primary every member that it knows. */
export type Members = { readonly kind: 'members'; readonly members: readonly SetMember[] };

const DR_SECONDARIES_MAX = 8;
const TEXT_LENGTH_MAX = 200;

export function ownMember(deps: PerformanceDeps, secondaryId: string): SetMember {
  const { clusterName = '', apiAddress } = deps.identity('');
  const drSecondaries = deps.drSecondaries().slice(0, DR_SECONDARIES_MAX);
  return { secondaryId, clusterName, apiAddress, connected: null, lagSeconds: null, drSecondaries };
}

/** The member without the states of its links, as it is known after the contact has ended. */
export function remembered(member: SetMember): SetMember {
  const unknown = { connected: null, lagSeconds: null };
  return { ...member, ...unknown, drSecondaries: member.drSecondaries.map((dr) => ({ ...dr, ...unknown })) };
}

/** One connection's exchange: it sends only changes. */
export class MemberExchange {
  #sent = '';
  #received: readonly SetMember[] = [];

  get received(): readonly SetMember[] {
    return this.#received;
  }

  take({ members }: Members): void {
    this.#received = members;
  }

  async offer(members: readonly SetMember[], send: (frame: Members) => Promise<void>): Promise<void> {
    const json = JSON.stringify(members);
    if (json === this.#sent) return;
    this.#sent = json;
    await send({ kind: 'members', members });
  }
}

export function writeMembers(to: FrameWriter, { members }: Members): void {
  to.list(members, (member) =>
    writeCluster(to.text(member.secondaryId), member).list(member.drSecondaries, (dr) =>
      writeCluster(to, dr),
    ),
  );
}

export function readMembers(from: FrameReader): Members {
  const member = () => ({
    secondaryId: readText(from),
    ...readCluster(from),
    drSecondaries: from.list(DR_SECONDARIES_MAX, () => readCluster(from)),
  });
  return { kind: 'members', members: from.list(SECONDARIES_MAX + 1, member) };
}

function writeCluster(to: FrameWriter, { clusterName, apiAddress, connected, lagSeconds }: LinkedCluster) {
  return to
    .text(clusterName.slice(0, TEXT_LENGTH_MAX))
    .text(apiAddress.slice(0, TEXT_LENGTH_MAX))
    .signed(connected === null ? -1 : Number(connected))
    .signed(lagSeconds ?? -1);
}

function readCluster(from: FrameReader): LinkedCluster {
  const [clusterName, apiAddress] = [readText(from), readText(from)];
  const [connected, lag] = [from.signed(), from.signed()];
  return {
    clusterName,
    apiAddress,
    connected: connected < 0 ? null : connected > 0,
    lagSeconds: lag < 0 ? null : lag,
  };
}

/** It appears in terminals, so control characters are removed. */
function readText(from: FrameReader): string {
  return from.text().replace(/\p{C}/gu, '').slice(0, TEXT_LENGTH_MAX);
}
