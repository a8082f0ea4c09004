/**
 * The list of clusters (members) that a performance primary and its secondaries exchange for the topology view. A promotion also
 * records their secondary IDs (`gap.ts`).
 */
import { SECONDARIES_MAX } from '../../base/limits.ts';
import {
  defaulted,
  frame,
  list,
  mapped,
  type Of,
  shown,
  signed,
  struct,
  text,
} from '../link/frames/fields.ts';
import type { LinkedCluster, PerformanceDeps } from './deps.ts';

export type SetMember = LinkedCluster & {
  /** '' for the primary. */
  readonly secondaryId: string;
  readonly drSecondaries: readonly LinkedCluster[];
};

const DR_SECONDARIES_MAX = 8;
const TEXT_LENGTH_MAX = 200;

const SHOWN = shown(TEXT_LENGTH_MAX);
const CLUSTER = {
  clusterName: SHOWN,
  apiAddress: SHOWN,
  connected: mapped(
    signed,
    (is: boolean | null) => Number(is ?? -1),
    (sent) => (sent < 0 ? null : sent > 0),
  ),
  lagSeconds: mapped(
    signed,
    (lag: number | null) => lag ?? -1,
    (sent) => (sent < 0 ? null : sent),
  ),
};
const MEMBER = struct({
  secondaryId: SHOWN,
  ...CLUSTER,
  drSecondaries: list(DR_SECONDARIES_MAX, struct(CLUSTER)),
});

/** The frame that carries the list. A secondary sends only itself, and a primary sends every member that it knows. */
export const MEMBERS = frame(66, 'members', {
  members: list(SECONDARIES_MAX + 1, MEMBER),
  /** Sent by a primary: every ID with an activation token, whether or not its secondary has connected. */
  enrolledIds: defaulted(list(SECONDARIES_MAX, text), []),
});
export type Members = Of<typeof MEMBERS>;

/** Describes this cluster as a member. */
export function ownMember(deps: PerformanceDeps, secondaryId: string): SetMember {
  const { clusterName = '', apiAddress } = deps.identity('');
  const drSecondaries = deps.drSecondaries().slice(0, DR_SECONDARIES_MAX);
  return { secondaryId, clusterName, apiAddress, connected: null, lagSeconds: null, drSecondaries };
}

/** Returns the member without its link states, as it is remembered after the contact has ended. */
export function withoutLinkState(member: SetMember): SetMember {
  const unknown = { connected: null, lagSeconds: null };
  return { ...member, ...unknown, drSecondaries: member.drSecondaries.map((dr) => ({ ...dr, ...unknown })) };
}

/** Exchanges members on one connection, and sends only changes. */
export class MemberExchange {
  #sent = '';
  #received: readonly SetMember[] = [];

  get received(): readonly SetMember[] {
    return this.#received;
  }

  /** Stores the list that the peer sent. */
  take({ members }: Members): void {
    this.#received = members;
  }

  /** Sends the list, unless it equals the one sent last. */
  async offer(
    members: readonly SetMember[],
    send: (frame: Members) => Promise<void>,
    enrolledIds: readonly string[] = [],
  ): Promise<void> {
    const json = JSON.stringify([members, enrolledIds]);
    if (json === this.#sent) return;
    this.#sent = json;
    await send({ kind: 'members', members, enrolledIds });
  }
}
