/** Why no other cluster could take over from this primary, and what to do about it. Pure. */
import type { DrStatus } from '../../cluster/facts.ts';
import type { Tone } from '../../components/tone.ts';

export type UnprotectedWords = { readonly tone: Tone; readonly title: string; readonly text: string };

export function unprotectedWords(dr: DrStatus, here: string): UnprotectedWords | undefined {
  const { protection } = dr;
  if (dr.role !== 'primary' || protection === undefined || protection.isProtected) return undefined;
  if (protection.connected > 0) {
    return {
      tone: 'warning',
      title: `${here} is not protected yet.`,
      text: 'A secondary is connected and still syncing. It can be promoted once it is streaming.',
    };
  }
  if (protection.known === 0) {
    return {
      tone: 'warning',
      title: `${here} is unprotected: it has no secondary.`,
      text: `If ${here} is lost, no other cluster is ready to take over. Add a secondary, or rejoin a former primary.`,
    };
  }
  return {
    tone: 'danger',
    title: `${here} is unprotected: no secondary is connected.`,
    text: `New writes exist only on ${here}, and would be lost with it. Check that the secondaries are running and can reach the cluster port of ${here}.`,
  };
}
