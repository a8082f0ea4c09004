/** Warns when a backup lacks a rekey. After a rekey that gives no warning, key holders destroy the old shares. */
import type { RekeyGuard } from '../storage/seal/ceremonies.ts';
import type { Backups } from './backups.ts';

const RUN = '"holdfast operator dr backup run"';

/**
 * Extends the check that follows a rekey or a root key rotation (`confirm`), so that it also backs up the new keys, and warns if
 * that fails.
 */
export function guardBackups(ofReplication: RekeyGuard, backups: Backups): RekeyGuard {
  return {
    ...ofReplication,
    async confirm(only) {
      const warnings = await Promise.all([ofReplication.confirm(only), backUpKeys(backups, only)]);
      return warnings.flat();
    },
  };
}

/** Backs up a rekey or a root key rotation that has just been committed. Returns a warning for each backup that lacks it. */
export async function backUpKeys(backups: Backups, only?: 'rotation'): Promise<readonly string[]> {
  return (await backups.lackingNewKeys(only === undefined)).map((name) =>
    only === undefined
      ? `The backup "${name}" does not have this rekey, so on a new server only the old key shares open it. Keep them until ${RUN} succeeds.`
      : `The backup "${name}" does not have this root key rotation, so a server that is rebuilt from it has the former root key. Run ${RUN}.`,
  );
}
