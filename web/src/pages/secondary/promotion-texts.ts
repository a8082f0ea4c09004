/**
 * Builds the warnings before a promotion: what it does to the other cluster, and which writes it loses. `Contact` is the state of
 * the primary as this secondary sees it, and `here` is this cluster's display name. Pure.
 */
import type { Contact } from '../../cluster/contact.ts';
import type { DrStatus } from '../../cluster/facts.ts';
import { NO_FENCING } from '../../cluster/labels.ts';
import { atStart, servingLabel, shortLabel } from '../../cluster/names.ts';
import { clockText, countedText, durationText, numberText } from '../../components/time.ts';
import type { Tone } from '../../components/tone.ts';

export type PromotionTexts = {
  readonly tone: Tone;
  /** Whether the primary is alive, which is the first thing to know. */
  readonly title: string;
  readonly text: string;
  /** What may be lost, and how to reduce that. */
  readonly losses: readonly string[];
  /** The text of a checkbox, when the promotion stops a cluster that may be alive. */
  readonly agree: string | undefined;
};

export function promotionTexts(dr: DrStatus, contact: Contact, here: string): PromotionTexts {
  const primaryName = shortLabel(dr.serving, primaryRoleLabel(contact));
  const title = contactTitle(dr, contact, here);
  if (dr.source?.snapshot) {
    const { serves, snapshot } = dr.source;
    return {
      tone: serves ? 'danger' : 'warning',
      title,
      text: NO_FENCING,
      losses: [
        `Writes that ${primaryName} accepted after ${clockText(snapshot.requested)} are not here. There is no failback.`,
      ],
      agree: serves ? `Run ${here} alongside ${primaryName}, with different data` : undefined,
    };
  }
  const partition = `This cluster cannot tell an outage from a network partition. Check from a third location that ${primaryName} is down. If it is still serving clients, it keeps accepting writes until it learns of the promotion (split brain).`;
  const effects: Readonly<Record<Contact['kind'], readonly [Tone, string]>> = {
    alive: [
      'danger',
      `Promoting ${here} fences it. To swap roles without data loss, demote ${primaryName} first, then promote ${here}.`,
    ],
    silent: ['warning', partition],
    never: ['warning', partition],
    revoked: ['danger', `Promoting ${here} creates a second active primary (split brain).`],
    replaced: [
      'danger',
      `Promoting ${here} fences it. To replicate from it instead, without data loss, use Update Primary.`,
    ],
    demoted: ['success', `${here} can take over.`],
    none: [
      'warning',
      'Check first that no other cluster of the set is serving clients: the writes of two primaries diverge and are never merged (split brain).',
    ],
  };
  const [tone, text] = effects[contact.kind];
  const hasNoContact = contact.kind === 'silent' || contact.kind === 'never';
  const losses = [...lossLines(dr, contact, primaryName), ...(hasNoContact ? siblingLines(dr) : [])];
  const agree = tone === 'danger' ? `Stop ${primaryName} and let ${here} take over` : undefined;
  return { tone, title, text, losses, agree };
}

/** Returns the sentence on the primary's state and the last contact with it. */
export function contactTitle(dr: DrStatus, contact: Contact, here: string): string {
  const label = servingLabel(dr.serving, primaryRoleLabel(contact));
  const primaryName = atStart(label);
  switch (contact.kind) {
    case 'alive':
      return `${primaryName} is running: ${here} had contact with it ${durationText(Math.max(0.1, contact.secondsAgo))} ago.`;
    case 'silent':
      return `${primaryName} is not responding. ${here} last had contact with it at ${clockText(contact.time)}, ${durationText(contact.secondsAgo)} ago.`;
    case 'never':
      return `${here} has had no contact with ${label} since it started.`;
    case 'revoked':
      return `${primaryName} is running. It revoked ${here} as a secondary.`;
    case 'replaced':
      return dr.serving?.silent
        ? `${primaryName} was promoted. Whether it is still serving is unknown.`
        : `${primaryName} was promoted and is serving clients.`;
    case 'demoted':
      return `${primaryName} was demoted. No cluster is serving clients.`;
    case 'none':
      return `${here} has no primary.`;
  }
}

function primaryRoleLabel(contact: Contact): string {
  return contact.kind === 'replaced' ? 'the new primary' : 'the primary';
}

/** Describes the possible data loss, and says so where it is unknown. */
function lossLines(dr: DrStatus, contact: Contact, primaryName: string): readonly string[] {
  const facts = dr.if_promoted;
  if (facts?.loses_nothing === true) return [`No data loss: every write of ${primaryName} is here.`];
  if (contact.kind === 'replaced') {
    const since = dr.serving?.since;
    return [
      `The writes that ${primaryName} accepted ${since === undefined ? 'since then' : `since ${clockText(since)}`} are not here. Their number is unknown.`,
      `They are lost unless ${primaryName} comes back, in which case it keeps them as stranded writes.`,
    ];
  }
  if (contact.kind === 'none') return ['The number of writes that are missing here is unknown.'];
  const missing = facts?.missing_records_at_least ?? facts?.missing_records;
  const known =
    missing === undefined
      ? 'The number of writes that are missing here is unknown.'
      : missing === 0
        ? `All writes reported by ${primaryName} were replicated.`
        : `${countedText(missing, 'write')} reported by ${primaryName} ${missing === 1 ? 'was' : 'were'} not replicated.`;
  return [known, ...laterLines(facts?.missing_seconds, contact, primaryName)];
}

/** Advises checking the other secondaries, which may be unreachable from here. */
function siblingLines({ last_wal: lastWal }: DrStatus): readonly string[] {
  if (lastWal === undefined) return [];
  return [
    `If there are other secondaries, check that none was promoted already. Promote the one with the highest last WAL index. Here it is ${numberText(lastWal)}.`,
  ];
}

function laterLines(seconds: number | undefined, contact: Contact, primaryName: string): readonly string[] {
  const back = `If ${primaryName} comes back, it keeps them as stranded writes.`;
  if (contact.kind === 'alive') {
    const last = seconds === undefined ? 'last moments' : `last ${durationText(seconds)}`;
    return [`Writes of the ${last} may be missing, too. ${back}`];
  }
  if (contact.kind === 'silent') {
    return [
      `Writes that ${primaryName} accepted after ${clockText(contact.time)}, if any, are not here. ${back}`,
    ];
  }
  return [`Later writes of ${primaryName}, if any, are not here. ${back}`];
}
