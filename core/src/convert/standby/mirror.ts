/**
 * Opens and converts the snapshots that a warm standby pulls from Vault or OpenBao (the source), and makes this cluster's data
 * equal to the result. The output is the converted data in scratch storage. `Stopped` is the error that says why a snapshot
 * cannot be applied.
 *
 * Invariants
 *   - It holds two snapshots: the latest, and the one that was converted last, from which the changes count.
 *   - Only a conversion without blockers (entries that cannot be converted) is applied, together with the key shares of its snapshot.
 *   - Nothing here is durable. After a restart, or an update that failed, the whole output is compared with the data.
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { ConversionStatus } from '@holdfast/api/conversion-status';
import type { SourceKeyProgress } from '@holdfast/api/warm-standby';
import type { BackupEdge } from '../../backup/deps.ts';
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY, toHex, wipe } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { Mutex } from '../../base/mutex.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { catalogEntries } from '../../model/mounts/external-plugins.ts';
import type { FollowerHost, FollowerView } from '../../replication/dr/source/follower.ts';
import { applyUpdate, type PlainWrite, writeAll } from '../../replication/dr/source/journal.ts';
import { APPLIED_KEY, type AppliedSnapshot, SOURCE_PREFIX } from '../../replication/dr/source/rows.ts';
import { utc } from '../../replication/skeleton/words.ts';
import type { Core } from '../../requests/kernel/core.ts';
import { jsonEntry } from '../../storage/barrier/json-entry.ts';
import { FEATURES, featureKey, unsupported } from '../../storage/ledger/features.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { QuorumSubmissions } from '../../storage/seal/key-proofs.ts';
import type { SealSettings } from '../../storage/seal/key-wrapper.ts';
import { fingerprint } from '../../storage/seal/seal-config.ts';
import { unsealKeyOf } from '../../storage/seal/sealed-root-key.ts';
import { UncheckedShares } from '../../storage/seal/unchecked-shares.ts';
import { ARRIVES_LOCKED } from '../converters/system/namespaces.ts';
import type { JobDeps } from '../restore/deps.ts';
import { outcomeEntry } from '../restore/outcome.ts';
import { sealEntriesFor } from '../restore/seal-entries.ts';
import { SourceKeys } from '../restore/source-keys.ts';
import { TEXT } from '../restore/texts.ts';
import type { Conversion } from '../run/conversion.ts';
import { Exclusions } from '../run/exclusions.ts';
import { openConversion } from '../run/open.ts';
import { NotOpened } from '../source/open.ts';
import { receiveSnapshot, type SourceSnapshot } from '../source/snapshot.ts';
import { opensNext, storeQuorum, useStoredQuorums } from './quorums.ts';
import type { Download } from './session.ts';
import { Stopped } from './stopped.ts';

export type MirrorDeps = Pick<Core, 'env' | 'config' | 'barrier' | 'seal'> &
  Pick<JobDeps, 'otherNodes' | 'pluginFiles'> & {
    readonly edge: Pick<BackupEdge, 'unpack' | 'scratch' | 'scratchFile'>;
    readonly seals: (() => SealSettings) | undefined;
    readonly keyProofs: QuorumSubmissions;
  };

type Pulled = { readonly snapshot: SourceSnapshot; readonly keys: SourceKeys; readonly requested: number };

const OTHER_CLUSTER = 'the snapshot is from another cluster than the earlier ones';

export class Mirror {
  readonly #deps: MirrorDeps;
  readonly #host: FollowerHost;
  /** Guards the latest snapshot, which key holders work on and the next download replaces. */
  readonly #keysLock = new Mutex();
  readonly #shares: UncheckedShares;
  #latest: Pulled | undefined;
  #converted: Pulled | undefined;
  #output: { readonly conversion: Conversion; discard(): Promise<void> } | undefined;
  #keysNeeded: ReturnType<SourceKeys['wanted']>;
  #report: ConversionReport | undefined;
  /** When key holders gave this node the quorum of the source's seal. */
  #quorumTime: number | undefined;
  /** The data equals the output as of its last `markApplied`. */
  #isInStep = false;

  constructor(deps: MirrorDeps, host: FollowerHost) {
    this.#deps = deps;
    this.#host = host;
    this.#shares = new UncheckedShares(deps.env.clock);
  }

  view(): Pick<FollowerView, 'keysNeeded' | 'report' | 'unapplied'> {
    return {
      keysNeeded: this.#keysNeeded && { ...this.#keysNeeded, progress: this.#shares.progress() },
      report: this.#report,
      unapplied: this.hasUnapplied() ? this.#latest?.requested : undefined,
    };
  }

  hasUnapplied(): boolean {
    return this.#latest !== undefined && this.#latest.requested !== this.#host.applied()?.requested;
  }

  /** Makes the next `apply` compare the whole output with this cluster's data. */
  compareAllNext(): void {
    this.#isInStep = false;
  }

  /**
   * Stores a download as the latest snapshot, and opens it with the auto seal or the stored key shares. A download that fails
   * leaves the previous one in place.
   */
  async receive({ bytes, requested }: Download, signal: Signal): Promise<void> {
    const { env, edge, seals, barrier } = this.#deps;
    const snapshot = await receiveSnapshot(this.#deps, edge.unpack(bytes), { signal });
    const isExcluded = (path: string) =>
      new Exclusions(this.#host.access().source.exclude).find(path.replace(/\/$/, '')) !== undefined;
    const keys = new SourceKeys({ env, snapshot, wrappers: seals?.().wrappers ?? [], isExcluded, signal });
    const pulled = { snapshot, keys, requested };
    try {
      // Only a Raft snapshot has sealed checksums.
      if (snapshot.kind !== 'raft') throw new Stopped('failed', 'the source sends no Raft snapshot');
      if (snapshot.clusterId !== (this.#host.applied()?.storageId ?? snapshot.clusterId))
        throw new Stopped('other-cluster', OTHER_CLUSTER);
      await keys.tryAutoSeal().catch(explainSeal);
      await this.#keysLock.run(async () => {
        await useStoredQuorums(barrier, keys);
        await this.#hold(pulled, this.#converted);
      });
    } finally {
      if (this.#latest !== pulled) await discard(pulled);
    }
  }

  /** Converts the latest snapshot. Throws Stopped unless it can be applied. */
  async convert(signal: Signal): Promise<void> {
    const pulled = await this.#keysLock.run(async () => this.#opened());
    const source = pulled.keys.source();
    const conversion = await this.#conversion(pulled.snapshot.bytes);
    const before = this.#converted === pulled ? undefined : this.#converted;
    const registered = (await this.#deps.barrier.read(catalogEntries)).filter(
      ({ predatesConversion }) => predatesConversion || this.#host.applied() === undefined,
    );
    this.#report = await conversion
      .convert({
        source,
        // What expired during the download may have been renewed, and gets its grace at a promotion.
        takenAt: Math.min(pulled.requested, pulled.snapshot.takenAt),
        exclude: this.#host.access().source.exclude,
        // A client must not be able to block the replication of revocations.
        skipsDispensable: true,
        keepsClosed: true,
        plugins: { registered, files: this.#deps.pluginFiles },
        changed: before && source.changesSince(before.keys.source()),
        signal,
      })
      .finally(() => this.#hold(pulled, pulled));
    if (this.#report.blockers.length > 0)
      throw new Stopped('blocked', 'the snapshot has data that cannot be converted');
  }

  /** Writes the whole output into a new staged ledger, for the initial sync. */
  async fill(staged: Ledger, rootKey: Bytes, signal: Signal): Promise<void> {
    const { conversion, pulled } = this.#result();
    const last = this.#lastWrites(pulled, rootKey);
    await conversion.fill(staged, { rootKey, signal, extra: async (tx) => writeAll(tx, last) });
    await conversion.markApplied();
    this.#isInStep = true;
  }

  /** Applies the output. Returns the number of entries that the source's writes have changed. */
  async apply(signal: Signal): Promise<number> {
    const { barrier } = this.#deps;
    const { conversion, pulled } = this.#result();
    await this.#mustSuitAllNodes(conversion);
    const [from, to] = [this.#host.applied()?.raftIndex ?? 0, pulled.snapshot.index];
    const rootKey = barrier.rootKey();
    const last = this.#lastWrites(pulled, rootKey);
    wipe(rootKey);
    const differences = this.#isInStep
      ? conversion.differences(signal)
      : conversion.differencesFrom(barrier, isKept, signal);
    this.#isInStep = false;
    const changes = await applyUpdate(barrier, { differences, last }, signal);
    await this.#host.settle(signal);
    await conversion.markApplied();
    this.#isInStep = true;
    if (to < from)
      this.#host.event(
        'source-rewound',
        'warn',
        `The source went back from Raft index ${from} to ${to}, and so has this cluster.`,
      );
    // The passing of time alone can change the output too.
    return to === from ? 0 : changes;
  }

  /**
   * Submits a key share for the latest snapshot, or with undefined discards those submitted so far. A quorum that opens it is
   * stored.
   */
  submitKey(share: Bytes | undefined): Promise<SourceKeyProgress> {
    return this.#keysLock.run(async () => {
      const keys = this.#latest?.keys;
      const wanted = keys?.wanted();
      if (keys === undefined || wanted === undefined)
        throw badRequest('this warm standby needs no key shares now: its status has its state');
      const { shares, threshold, namespace = '' } = wanted;
      if (share === undefined) this.#shares.clear();
      const offer = share && this.#shares.offer(share, threshold);
      if (offer?.kind !== 'complete')
        return { shares, threshold, progress: this.#shares.progress(), complete: false };
      try {
        if (!(await opensNext(keys, offer.shares))) throw badRequest(TEXT.wrongKeys(wanted));
        if (!this.#isSameLineage(keys)) throw badRequest(OTHER_CLUSTER);
        await storeQuorum(this.#deps.barrier, namespace, offer.shares);
      } finally {
        offer.shares.forEach(wipe);
      }
      if (namespace === '') this.#quorumTime = this.#deps.env.clock.now();
      await useStoredQuorums(this.#deps.barrier, keys);
      this.#keysNeeded = keys.wanted();
      return { shares, threshold, progress: threshold, complete: true };
    });
  }

  close(): Promise<void> {
    return this.#keysLock.run(async () => {
      this.#shares.clear();
      await this.#hold(undefined, undefined);
      await this.#output?.conversion.close();
      await this.#output?.discard();
    });
  }

  /** Throws Stopped if the snapshot needs a storage feature that another node lacks, as during a rolling upgrade. */
  async #mustSuitAllNodes(conversion: Conversion): Promise<void> {
    const { barrier, otherNodes } = this.#deps;
    for (const feature of unsupported(FEATURES, barrier.ledger.features())) {
      const isLacked = otherNodes().some(({ features = [] }) => !features.includes(feature));
      if (isLacked && (await conversion.get(featureKey(feature))) !== undefined)
        throw new Stopped(
          'failed',
          `the snapshot needs the feature ${feature}, so upgrade all nodes of this cluster`,
        );
    }
  }

  #opened(): Pulled {
    const pulled = this.#latest;
    assert(pulled !== undefined, 'a conversion follows a download');
    this.#keysNeeded = pulled.keys.wanted();
    if (this.#keysNeeded !== undefined)
      throw new Stopped('needs-keys', 'the key holders of the source are needed');
    this.#shares.clear();
    if (!this.#isSameLineage(pulled.keys)) throw new Stopped('other-cluster', OTHER_CLUSTER);
    return pulled;
  }

  /**
   * Whether a snapshot has the same oldest barrier key, which only the source has. IDs are public and shares need no token, so
   * otherwise whoever took over the source's address could pass off their own data as a rekey.
   */
  #isSameLineage(keys: SourceKeys): boolean {
    const known = this.#host.applied()?.lineage;
    return known === undefined || known === this.#lineageOf(keys);
  }

  #lineageOf(keys: SourceKeys): string {
    const terms = keys.source().termKeys();
    return toHex(fingerprint(this.#deps.env.crypto, terms.get(Math.min(...terms.keys())) ?? EMPTY));
  }

  /**
   * Builds the final writes of an update: the snapshot's metadata and report, and its seal entries if the key shares have
   * changed.
   */
  #lastWrites({ snapshot, keys, requested }: Pulled, rootKey: Bytes): readonly PlainWrite[] {
    const { env, seals, keyProofs } = this.#deps;
    const report = this.#report;
    assert(report !== undefined, 'a converted snapshot has a report');
    const shares = keys.shares();
    const key = ('key' in shares ? Uint8Array.from(shares.key) : unsealKeyOf(shares.quorum)) ?? EMPTY;
    const applied: AppliedSnapshot = {
      requested,
      raftIndex: snapshot.index,
      bytes: snapshot.bytes,
      voters: snapshot.voters ?? [],
      durationMs: Math.max(0, Math.round(env.clock.now() - requested)),
      storageId: snapshot.clusterId,
      lineage: this.#lineageOf(keys),
      sharesId: `${snapshot.seal.type} ${toHex(fingerprint(env.crypto, key))}`,
      lockedNamespaces: report.notes.find(({ text }) => text === ARRIVES_LOCKED)?.count ?? 0,
      closed: report.closed?.count,
      unenforced: report.unenforced,
    };
    wipe(key);
    const records = [
      { key: APPLIED_KEY, value: jsonEntry(applied) },
      outcomeEntry(outcomeOf(uuid(env.entropy), requested, report)),
    ];
    if (applied.sharesId === this.#host.applied()?.sharesId) return records;
    const { nonce, entries } = sealEntriesFor(this.#deps, seals?.(), shares, rootKey);
    if ('quorum' in shares && this.#quorumTime !== undefined)
      keyProofs.note({ nonce, time: this.#quorumTime });
    return [...records, ...entries];
  }

  async #conversion(bytes: number): Promise<Conversion> {
    if (this.#output !== undefined) return this.#output.conversion;
    const { env, config, barrier, edge } = this.#deps;
    const scratch = await edge.scratch(bytes, 'rows');
    try {
      const continues = this.#host.applied() && barrier;
      const conversion = await openConversion({
        env,
        config,
        scratch: scratch.engine,
        isIncremental: true,
        continues,
      });
      this.#output = { conversion, discard: () => scratch.discard() };
      return conversion;
    } catch (error) {
      await scratch.discard();
      throw error;
    }
  }

  #result(): { readonly conversion: Conversion; readonly pulled: Pulled } {
    assert(
      this.#output !== undefined && this.#converted !== undefined,
      'only a converted snapshot is applied',
    );
    return { conversion: this.#output.conversion, pulled: this.#converted };
  }

  /** Keeps these two snapshots, and discards every other. */
  async #hold(latest: Pulled | undefined, converted: Pulled | undefined): Promise<void> {
    const before = new Set([this.#latest, this.#converted]);
    this.#latest = latest;
    this.#converted = converted;
    for (const pulled of before)
      if (pulled && pulled !== latest && pulled !== converted) await discard(pulled);
  }
}

/** Builds the outcome for after the promotion, when what was skipped is one more difference from the source. */
function outcomeOf(
  id: string,
  requested: number,
  { skipped, ...report }: ConversionReport,
): ConversionStatus {
  const leftOut = (skipped?.findings ?? []).map((one) => ({ ...one, text: `left out: ${one.text}` }));
  return {
    id,
    dry_run: false,
    state: 'completed',
    message: `as a warm standby, this cluster converted the snapshot of ${utc(requested)}`,
    percent: 100,
    report: { ...report, notes: [...leftOut, ...report.notes] },
  };
}

function discard({ keys, snapshot }: Pulled): Promise<void> {
  keys.close();
  return snapshot.discard();
}

/** The entries of this cluster that no conversion writes. */
function isKept(key: string): boolean {
  return key.startsWith(SOURCE_PREFIX);
}

/** Rethrows a seal error. The key service's response goes only to the log. */
function explainSeal(error: unknown): never {
  if (!(error instanceof Refusal)) throw error;
  const isOfService = error instanceof NotOpened && error.reason === 'seal-failed';
  throw new Stopped('failed', isOfService ? 'no configured seal opens the snapshot' : error.message, error);
}
