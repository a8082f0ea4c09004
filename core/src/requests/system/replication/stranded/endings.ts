/**
 * Determines how tokens and leases ended on a former primary. A primary that kept running while it was cut off has let many
 * expire that their holders renewed here, and those were never revoked. The keys of the lease expiry index distinguish the two
 * cases.
 */

import { TOKEN_DEPTH_MAX } from '../../../../base/limits.ts';
import { dueLeaseAt } from '../../../../model/leases/expiry.ts';
import type { LeaseRow } from '../../../../model/leases/lease.ts';
import { revokeLease } from '../../../../model/leases/revoke.ts';
import { JOBS, type PrefixJob, repeatPrefixJob } from '../../../../model/leases/revoke-prefix.ts';
import { type RevivedCredential, usesLeft } from '../../../../model/logical/lost-writes.ts';
import type { TokenDeps } from '../../../../model/tokens/deps.ts';
import {
  childKey,
  LEASE_EXPIRES_PREFIX,
  LEASE_PREFIX,
  leaseKey,
  PARENT_PREFIX,
  TOKEN_LEASE_ID_PATTERN,
  TOKEN_PREFIX,
  tokenKey,
} from '../../../../model/tokens/keys.ts';
import { revocableToken } from '../../../../model/tokens/lookup.ts';
import { revokeOrphan, revokeTree } from '../../../../model/tokens/revoke.ts';
import { isWrappingToken, type TokenEntry } from '../../../../model/tokens/token.ts';
import { getJson, parseJsonEntry, putJson } from '../../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../../storage/barrier/listing.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { LogRecord } from '../../../../storage/ledger/ledger.ts';
import type { LostChange } from './lost-changes.ts';
import { hasMark, putMark } from './marks.ts';

type Ending = { readonly time: number; readonly how: 'expired' | 'revoked' };

const CHILDREN_PER_PAGE = 500;

export class Endings {
  /** The time since which each token is revoked, by its ID. `revived` adds to it, also if the token has ended here too. */
  readonly revokedSince: Map<string, number> = new Map();
  readonly #deps: TokenDeps;
  /** By the ID of a token, or of a secret's lease. */
  readonly #endings = new Map<string, Ending>();
  /** The parents of the tokens that have ended, which this cluster may no longer have either. */
  readonly #parents = new Map<string, string>();
  /** Tokens that were revoked without their children. */
  readonly #orphaning = new Set<string>();
  /**
   * By token ID: whether its first lost change only spent a use. A renewal or the loss of its parent also changes other keys of
   * the token.
   */
  readonly #spending = new Map<string, boolean>();

  constructor(deps: TokenDeps) {
    this.#deps = deps;
  }

  /** Whether the storage key holds a token, a lease, or the revocation of a prefix. */
  concern(key: string): boolean {
    return key.startsWith(TOKEN_PREFIX) || key.startsWith(LEASE_PREFIX) || key.startsWith(JOBS);
  }

  /** Records how a lost WAL entry ended tokens and leases. Call it for each entry, in order. */
  see({ ops, time }: LogRecord): void {
    const written = new Set(ops.filter(({ value }) => value !== undefined).map(({ key }) => key));
    const newEnds = [...written].filter((key) => key.startsWith(LEASE_EXPIRES_PREFIX)).map(dueLeaseAt);
    const renewed = new Set(newEnds.filter(({ expireTime }) => expireTime > time).map(({ id }) => id));
    const others = new Set(
      ops.map(({ key }) => /^local\/(?:lease|token\/parent)\/.*([0-9a-f]{64})$/.exec(key)?.[1]),
    );
    for (const { key } of ops) {
      const tokenId = key.startsWith(TOKEN_PREFIX) ? key.slice(TOKEN_PREFIX.length) : undefined;
      if (tokenId !== undefined && !this.#spending.has(tokenId))
        this.#spending.set(tokenId, !others.has(tokenId));
      if (written.has(key)) continue;
      if (key.startsWith(PARENT_PREFIX)) {
        const [parent = '', child = ''] = key.slice(PARENT_PREFIX.length).split('/');
        if (written.has(tokenKey(child))) this.#orphaning.add(parent);
        else this.#parents.set(child, parent);
      } else if (key.startsWith(LEASE_EXPIRES_PREFIX)) {
        const { id, expireTime } = dueLeaseAt(key);
        const how = expireTime > time ? 'revoked' : 'expired';
        if (!renewed.has(id))
          this.#endings.getOrInsert(TOKEN_LEASE_ID_PATTERN.exec(id)?.[1] ?? id, { time, how });
      }
    }
  }

  /**
   * Returns the token or lease that is valid here although `change` ended it, or spent some of its uses. `mark` is the storage
   * key that records that those uses were subtracted here.
   */
  async revived(tx: Tx, change: LostChange, mark: string): Promise<RevivedCredential | undefined> {
    const { key, value, time, since = 0 } = change;
    if (key.startsWith(JOBS)) return value && this.#prefix(tx, parseJsonEntry<PrefixJob>(value), mark);
    if (key.startsWith(LEASE_PREFIX)) return this.#lease(tx, key.slice(LEASE_PREFIX.length));
    if (value !== undefined) return this.#uses(tx, change, parseJsonEntry<TokenEntry>(value), mark);
    return time === undefined ? undefined : this.#token(tx, key.slice(TOKEN_PREFIX.length), time, since);
  }

  /** The former primary stopped in the middle of revoking a prefix. A job that releases leases revokes no secret. */
  async #prefix(tx: Tx, job: PrefixJob, mark: string): Promise<RevivedCredential | undefined> {
    if (job.releasesAfter !== undefined || (await hasMark(tx, mark))) return undefined;
    const revoke = async () => {
      putMark(tx, mark);
      await repeatPrefixJob(tx, this.#deps, job);
    };
    return { kind: 'lease-prefix', name: job.prefix, path: job.prefix, revoke };
  }

  async #uses(
    tx: Tx,
    { key, first }: LostChange,
    lost: TokenEntry,
    mark: string,
  ): Promise<RevivedCredential | undefined> {
    const token = lost.numUses === 0 ? undefined : await revocableToken(tx, this.#deps, lost.id);
    if (token === undefined || (await hasMark(tx, mark))) return undefined;
    const numUses = this.#spending.get(lost.id)
      ? usesLeft(token.numUses, (first ? parseJsonEntry<TokenEntry>(first) : lost).numUses, lost.numUses)
      : Math.min(token.numUses, lost.numUses);
    if (numUses === token.numUses) return undefined;
    return {
      kind: 'token-uses',
      name: token.accessor,
      path: token.path,
      revoke: async () => {
        putMark(tx, mark);
        if (numUses <= 0) await revokeTree(tx, this.#deps, lost.id);
        else putJson(tx, key, { ...(await getJson<TokenEntry>(tx, key)), numUses });
      },
    };
  }

  async #token(tx: Tx, id: string, time: number, since: number): Promise<RevivedCredential | undefined> {
    if (await this.#hadExpired(tx, id, time)) return undefined;
    this.revokedSince.set(id, since);
    const token = await revocableToken(tx, this.#deps, id);
    if (token === undefined) return undefined;
    const revoke = () =>
      this.#orphaning.has(id) ? this.#orphan(tx, id, since) : revokeTree(tx, this.#deps, id);
    const kind = isWrappingToken(token) ? 'wrapping-token' : 'token';
    return { kind, name: token.accessor, path: token.path, revoke };
  }

  /** Only the children that the token had before its revocation become orphans. */
  async #orphan(tx: Tx, id: string, since: number): Promise<void> {
    for await (const key of eachKey(tx, childKey(id), CHILDREN_PER_PAGE)) {
      const child = await getJson<TokenEntry>(tx, tokenKey(key.slice(childKey(id).length)));
      if (child !== undefined && child.creationTime >= since) await revokeTree(tx, this.#deps, child.id);
    }
    await revokeOrphan(tx, this.#deps, id);
  }

  async #lease(tx: Tx, id: string): Promise<RevivedCredential | undefined> {
    const ending = this.#endings.get(id);
    if (ending?.how !== 'revoked') return undefined;
    const lease = await getJson<LeaseRow>(tx, leaseKey(id));
    if (lease?.kind !== 'secret' || lease.attempts !== undefined || lease.cancelled) return undefined;
    if (await this.#hadExpired(tx, lease.tokenId, ending.time)) return undefined;
    return { kind: 'lease', name: id, path: lease.path, revoke: () => revokeLease(tx, this.#deps, id) };
  }

  /** Whether a token, or one above it, had expired there by `time`. */
  async #hadExpired(tx: Tx, tokenId: string, time: number): Promise<boolean> {
    for (let id = tokenId, depth = 0; id !== '' && depth <= TOKEN_DEPTH_MAX; depth++) {
      const ending = this.#endings.get(id);
      if (ending?.how === 'expired' && ending.time <= time) return true;
      id = (await getJson<TokenEntry>(tx, tokenKey(id)))?.parent ?? this.#parents.get(id) ?? '';
    }
    return false;
  }
}
