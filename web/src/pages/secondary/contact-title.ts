import type { Contact } from '../../cluster/contact.ts';
import type { DrStatus } from '../../cluster/facts.ts';
import { atStart, servingLabel } from '../../cluster/names.ts';
import { clockText, durationText } from '../../components/time.ts';

/** Whether the primary lives, in a sentence. `here` is how this cluster is called. */
export function contactTitle(dr: DrStatus, contact: Contact, here: string): string {
  const there = atStart(otherLabel(dr, contact));
  switch (contact.kind) {
    case 'alive':
      return `${there} is running: ${here} had contact with it ${durationText(Math.max(0.1, contact.secondsAgo))} ago.`;
    case 'silent':
      return `${there} is not responding. ${here} last had contact with it at ${clockText(contact.time)}, ${durationText(contact.secondsAgo)} ago.`;
    case 'never':
      return `${here} has had no contact with ${otherLabel(dr, contact)} since it started.`;
    case 'revoked':
      return `${there} is running. It revoked ${here} as a secondary.`;
    case 'replaced':
      return dr.serving?.isSilent
        ? `${there} was promoted. Whether it is still serving is unknown.`
        : `${there} was promoted and is serving clients.`;
    case 'demoted':
      return `${there} was demoted. No cluster is serving clients.`;
    case 'none':
      return `${here} has no primary.`;
  }
}

function otherLabel(dr: DrStatus, contact: Contact): string {
  return servingLabel(dr.serving, partOf(contact));
}

export function partOf(contact: Contact): string {
  return contact.kind === 'replaced' ? 'the new primary' : 'the primary';
}
