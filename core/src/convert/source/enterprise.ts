/** Detects and refuses snapshots of Vault Enterprise, whose storage format cannot be tested. */
import { badRequest, type Refusal } from '../../base/refusal.ts';
import type { Message } from '../../storage/archive/message.ts';
import { isBelowBarrier, KEYRING } from './seal-entries.ts';

/** Entries that only Vault Enterprise has: its license, and the WAL, Merkle index and state of its replication. */
const OWN_ENTRY = /^(?:core\/(?:autoloaded-)?license$|wal\/logs\/|index(?:-dr)?\/|core\/cluster\/replicated)/;
const SEAL_WRAP_MARK = 's'.charCodeAt(0);

export function refuseEnterprise({ name, value }: Message): void {
  // An entry of the barrier may end with the mark by chance, but begins with the high byte of its key term.
  if (value[0] !== 0 && value.at(-1) === SEAL_WRAP_MARK && (name === KEYRING || !isBelowBarrier(name)))
    throw ofEnterprise(name, 'is seal-wrapped');
  if (OWN_ENTRY.test(name)) throw ofEnterprise(name, 'exists only in that edition');
}

/** Returns the refusal for Vault Enterprise data. `finding` says how the entry at `key` shows that. */
export function ofEnterprise(key: string, finding: string): Refusal {
  return badRequest(
    `the data is from Vault Enterprise, whose storage Holdfast does not read (${JSON.stringify(key)} ${finding}): copy it through the API with "holdfast operator import"`,
  );
}
