/** The warnings before a primary is demoted or its replication is disabled: what is lost, and what stops. Pure. */
import type { DrStatus } from '../../cluster/facts.ts';
import { atStart, servingLabel, shortLabel } from '../../cluster/names.ts';
import { countedText, listText } from '../../components/time.ts';

export type LeavingTexts = {
  /** The one thing to know, when there is a danger. */
  readonly warning: string | undefined;
  readonly lines: readonly string[];
};

/** `here` is how this cluster is called, and `successor` another cluster that is known to serve. */
export function demotionTexts(
  dr: DrStatus,
  here: string,
  loggedIn: boolean,
  successor?: string,
): LeavingTexts {
  const loggedOut = loggedIn ? ['You are logged out.'] : [];
  if (dr.role === 'fenced' || successor !== undefined) {
    return {
      warning: undefined,
      lines: [
        `${here} keeps its data. It ${dr.role === 'fenced' ? 'still serves no' : 'stops serving'} clients.`,
        `It can then rejoin ${successor ?? servingLabel(dr.serving, 'the new primary')} without being wiped.`,
        `Writes that exist only on ${here} are then kept as stranded writes.`,
        ...loggedOut,
      ],
    };
  }
  return {
    warning: demotionWarning(dr, here),
    lines: [
      `${here} stops serving clients. Promote a secondary next to restore service.`,
      'The secondaries receive the last writes before they are disconnected.',
      `${here} keeps its data, and can rejoin the new primary without being wiped.`,
      ...loggedOut,
    ],
  };
}

function demotionWarning(dr: DrStatus, here: string): string | undefined {
  const { protection } = dr;
  if (protection === undefined || protection.protected) return undefined;
  return protection.connected === 0
    ? 'No secondary is connected, and no other cluster is known to serve. Unless one was promoted, clients then get no secrets.'
    : `No secondary has caught up with ${here} yet. Wait until one has.`;
}

export type DisablingTexts = LeavingTexts & {
  readonly text: string;
  readonly agree: string | undefined;
};

export function disablingTexts(dr: DrStatus, here: string): DisablingTexts {
  if (dr.role === 'fenced') {
    const there = shortLabel(dr.serving, 'the new primary');
    return {
      text: dr.fenced?.copy
        ? `Detaches this copy for a rehearsal. It serves clients, and leaves ${there} alone.`
        : `Makes this cluster serve clients again, alongside ${there}. Both start with the same secrets and then diverge (split brain).`,
      warning: `${atStart(servingLabel(dr.serving, 'the new primary'))} is the active primary of this replication set.`,
      lines: [
        `${here} accepts writes again. Clients that still use it will not notice that ${there} has different data.`,
        `Writes that exist only on ${here} stay on ${here}. ${atStart(there)} never receives them.`,
        `${here} can rejoin ${there} only through a full sync, which replaces its data.`,
      ],
      agree: `Run ${here} alongside ${there}, with different data`,
    };
  }
  const { known_secondaries: knownSecondaries } = dr;
  const names =
    knownSecondaries.length > 4
      ? countedText(knownSecondaries.length, 'secondary', 'secondaries')
      : listText(knownSecondaries);
  return {
    text: 'Ends the replication set. This cluster keeps its data and continues standalone.',
    warning: undefined,
    lines: [
      knownSecondaries.length === 0
        ? `${here} has no secondaries. Its activation tokens become invalid.`
        : `${names} ${knownSecondaries.length === 1 ? 'gets' : 'get'} no more writes. If ${here} is lost later, those writes are lost.`,
      'Enabling replication again creates a new replication set. Secondaries that join it replace all their data.',
    ],
    agree: undefined,
  };
}
