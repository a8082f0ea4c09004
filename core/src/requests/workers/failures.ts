/**
 * Serializes errors between threads. Cloning would lose the class of an error, on which the kernel's decisions depend.
 * `needs-writer` means that the main thread must run the request, and `uncovered` that the DR secondaries have not confirmed a
 * write.
 */

import { messageOf } from '@holdfast/api/values';
import { Fault, NeedsWriter, NotActive, Refusal } from '../../base/refusal.ts';
import { UnconfirmedWrite } from '../../replication/dr/safety/write-guard.ts';
import { DamagedData } from '../../storage/engine/engine.ts';
import { Conflict } from '../../storage/ledger/ledger.ts';

export type SentFailure =
  | { readonly kind: 'conflict' | 'needs-writer' | 'not-active' }
  | { readonly kind: 'refusal' | 'uncovered'; readonly status: number; readonly errors: readonly string[] }
  | { readonly kind: 'fault' | 'damaged'; readonly message: string };

export function packFailure(failure: unknown): SentFailure {
  if (failure instanceof Conflict) return { kind: 'conflict' };
  if (failure instanceof NeedsWriter) return { kind: 'needs-writer' };
  if (failure instanceof NotActive) return { kind: 'not-active' };
  if (failure instanceof DamagedData) return { kind: 'damaged', message: failure.message };
  if (!(failure instanceof Refusal)) return { kind: 'fault', message: messageOf(failure) };
  const { status, errors } = failure;
  return { kind: failure instanceof UnconfirmedWrite ? 'uncovered' : 'refusal', status, errors };
}

export function unpackFailure(sent: SentFailure): Error {
  switch (sent.kind) {
    case 'conflict':
      return new Conflict('something that was read has changed');
    case 'needs-writer':
      return new NeedsWriter();
    case 'not-active':
      return new NotActive();
    case 'refusal':
      return new Refusal(sent.status, sent.errors);
    case 'uncovered':
      return new UnconfirmedWrite(sent.status, sent.errors);
    case 'damaged':
      return new DamagedData(sent.message);
    case 'fault':
      return new Fault(sent.message);
  }
}
