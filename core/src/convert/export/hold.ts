/**
 * A hold stops writes to this cluster while an export to Vault or OpenBao reads it, and takes the cluster out of service
 * afterwards. That feature is called the marker here. A role change stops the node's replication role and its jobs, commits, and
 * starts them again.
 *
 * While the export reads, the hold is in memory, so it ends with the process, the role or the export. Only `complete` stores
 * anything: the feature `local-exported`, which DR secondaries replicate, and which an older version refuses to open.
 */
import { badRequest, Refusal } from '../../base/refusal.ts';
import { familyOf } from '../../model/logical/key-table.ts';
import { systemKeys } from '../../requests/system/storage-keys.ts';
import { type Feature, featureKey } from '../../storage/ledger/features.ts';
import type { ExportDeps } from './deps.ts';

const MARKER: Feature = 'local-exported';
/** Matches the mount and namespace tables. Their key class is `cluster`, which an export otherwise does not read. */
const TABLES = /^(?:shared|local)\/core\/(?:mounts|auth|namespaces\/)/;

const KEY_SEGMENTS_LOGGED = 3;

const CHANGED =
  'an operation such as a put-back, recovery or restore has changed the data while it was read; the server log names the folder';
const NOT_REPLICATED =
  'a DR secondary has not confirmed that it stops too. Reconnect it or revoke it, and export again';

export class Hold {
  readonly #deps: ExportDeps;
  readonly #releases: (() => void)[] = [];
  #hasChanged = false;
  #isOwnChange = false;
  #isReleased = false;

  constructor(deps: ExportDeps) {
    this.#deps = deps;
  }

  /**
   * Throws Refusal 400 on a performance secondary, or if `complete` could not stop every other cluster of the set now. A dry
   * run stops none, so it skips the second check.
   */
  async check(isDryRun = false): Promise<void> {
    const { replication } = this.#deps.core;
    if (replication.performance.mode() === 'secondary')
      throw badRequest('a performance secondary cannot export: export from its primary');
    if (isDryRun) return;
    const former = replication.absentFormerPrimary();
    if (former !== undefined)
      throw badRequest(
        `an export must stop every cluster of the replication set, but the former primary ${former} does not follow this one, and may still serve. Run "holdfast operator dr follow" there. If it is gone for good, rebuild its site at its address, or disable DR replication here`,
      );
    if (await replication.guard.areAllSecondariesFollowing()) return;
    throw badRequest(
      'an export must stop every DR secondary, but a DR secondary does not follow (see "holdfast operator dr status"). Start or remove it',
    );
  }

  /** Starts the hold. The role change lets calls to external systems and their writes finish first. */
  begin(): Promise<void> {
    const { barrier, env, replication } = this.#deps.core;
    return this.#changeRole('an export stops writes', async () => {
      if (this.#isReleased) return;
      this.#releases.push(
        replication.guard.hold(),
        barrier.ledger.onChange((keys) => {
          const key = this.#hasChanged ? undefined : keys.find(isExportedKey);
          if (key === undefined) return;
          this.#hasChanged = true;
          // The rest of a key may be the name of a secret.
          const folder = key.split('/', KEY_SEGMENTS_LOGGED).join('/');
          env.log.named('export').write('warn', 'the data has changed while it was read', { folder });
        }),
      );
    });
  }

  /** Checks that nothing has changed, since some operator commands bypass the write guard. */
  mustBeUnchanged(): void {
    if (this.#hasChanged) throw badRequest(CHANGED);
  }

  /**
   * Stores the marker. When it resolves, neither site serves, rotates or revokes. When it rejects, the marker is deleted, unless
   * the node has lost its role.
   */
  async complete(): Promise<void> {
    const { store, replication } = this.#deps.core;
    await this.#changeRole('an export completes', async () => {
      if (this.#isReleased) throw badRequest('the export has ended');
      this.mustBeUnchanged();
      await store.transact((tx) => replication.versionGate.use(tx, MARKER));
    });
    if (await replication.guard.awaitAllSecondaries()) return;
    await this.#changeRole('an export has failed', () => deleteMarker(this.#deps));
    throw new Refusal(400, NOT_REPLICATED);
  }

  /** Whether the role change that has just been committed was this hold's. */
  takeOwnChange(): boolean {
    const isOwn = this.#isOwnChange;
    this.#isOwnChange = false;
    return isOwn;
  }

  /** Lets writes continue. It does not delete a stored marker. */
  release(): void {
    this.#isReleased = true;
    for (const release of this.#releases.splice(0)) release();
  }

  #changeRole(reason: string, commit: () => Promise<void>): Promise<void> {
    return this.#deps.changeRole(reason, async () => {
      await commit();
      this.#isOwnChange = true;
    });
  }
}

/** Returns the cluster to service after a completed export. */
export async function serveAgain(deps: ExportDeps): Promise<void> {
  await deps.changeRole('a completed export is cancelled', () => deleteMarker(deps));
  deps.core.env.log
    .named('export')
    .write('warn', 'this cluster serves again after a completed export; its target must stay stopped');
}

function deleteMarker({ core }: ExportDeps): Promise<void> {
  return core.store.transact(async (tx) => tx.delete(featureKey(MARKER)));
}

function isExportedKey(key: string): boolean {
  return !key.startsWith('own/') && (TABLES.test(key) || familyOf(systemKeys, key)?.class !== 'cluster');
}
