/**
 * The steps of the restore of a Vault or OpenBao snapshot that a dry run skips: it fills a staged ledger under a new root key, and
 * swaps it in. The source's key shares are adopted: they become those of this cluster.
 */
import { wipe } from '../../base/bytes.ts';
import type { RestoreOrder } from '../../replication/dr/restore-notes.ts';
import { sealRowsFor } from '../../replication/skeleton/own-seal.ts';
import { KEY_BYTES } from '../../storage/barrier/keyring.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { Conversion } from '../run/conversion.ts';
import type { SourceSnapshot } from '../source/snapshot.ts';
import type { JobDeps } from './deps.ts';
import { type Job, Stopped } from './job.ts';
import { mustHaveNoOlderNode } from './older-nodes.ts';
import { putOutcome } from './outcome.ts';
import { Replacement } from './replacement.ts';
import { sealEntriesFor } from './seal-entries.ts';
import type { SourceKeys } from './source-keys.ts';
import { TEXT } from './texts.ts';

type Received = {
  readonly replacesOriginal: boolean | undefined;
  readonly order: RestoreOrder | undefined;
  readonly snapshot: SourceSnapshot;
  readonly keys: SourceKeys;
  convert(): Promise<Conversion>;
  /** Wipes the keys, and frees the scratch storage. */
  discard(): Promise<void>;
};

/** The rest of the progress is the filling of the ledger. */
export const CONVERTED_PERCENT = 70;

export async function restoreConverted(deps: JobDeps, job: Job, received: Received): Promise<void> {
  const { core, seals } = deps;
  const { snapshot, keys, replacesOriginal, order } = received;
  const replacement = new Replacement(deps, job);
  const rootKey = core.env.entropy.bytes(KEY_BYTES);
  /** The nonce of the adopted shares, if a quorum has submitted them. */
  let proved: string | undefined;

  async function fill(staged: Ledger, sealRows: readonly Entry[]): Promise<void> {
    const conversion = await received.convert();
    if (job.report?.blockers.length !== 0) throw new Stopped(TEXT.blocked);
    await conversion.fill(staged, {
      rootKey,
      signal: job.signal,
      progress: (done) =>
        job.advance(CONVERTED_PERCENT + (99 - CONVERTED_PERCENT) * Math.min(1, done / snapshot.entries)),
      async extra(tx) {
        const shares = keys.shares();
        const { nonce, entries } = sealEntriesFor(core, seals, shares, rootKey);
        for (const { key, value } of [...entries, ...sealRows]) tx.put(key, value);
        if ('quorum' in shares) proved = nonce;
        putOutcome(tx, job.completion());
      },
    });
  }

  await replacement
    .run(async () => {
      const sealRows = await sealRowsFor(core.seal, rootKey, job.signal);
      await core.replication.restoreConverted({
        fill: (staged) =>
          replacement
            .collect(snapshot.seal, keys)
            .then(() => replacement.withProgress(() => fill(staged, sealRows)))
            .finally(received.discard),
        replacesOriginal,
        order,
        async seal(adopt) {
          mustHaveNoOlderNode(deps.otherNodes());
          await replacement.swap({ rootKey, proved }, adopt);
        },
      });
    })
    .finally(() => wipe(rootKey));
}
