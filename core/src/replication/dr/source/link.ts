/**
 * The link of a warm standby to its source, the Vault or OpenBao cluster. It owns the follower, which pulls and applies
 * snapshots. It outlives role changes, so that the conversion of the initial sync is continued incrementally, and a promotion
 * knows what the stopped follower has seen.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { DrObserver } from '../context.ts';
import type { ReplicationDeps } from '../deps.ts';
import { NO_HEAD } from '../protocol/greeting.ts';
import type { RoleStore } from '../role-store.ts';
import { sourceIn } from '../rows.ts';
import { newSecondaryView, type SecondaryView } from '../secondary/view.ts';
import type { FollowerHost, ObservedNode, SourceAccess, SourceFollower, SourceView } from './follower.ts';
import { settleJournal } from './journal.ts';
import { APPLIED_KEY, type AppliedSnapshot, loadCredential, type SourceCredential } from './rows.ts';
import { SOURCE_TEXT } from './texts.ts';

export class SourceLink implements FollowerHost {
  readonly event: FollowerHost['event'];
  readonly #deps: ReplicationDeps;
  readonly #store: Pick<RoleStore, 'row'>;
  #follower: SourceFollower | undefined;
  #credential: SourceCredential | undefined;
  #applied: AppliedSnapshot | undefined;
  #sharedProbe: Promise<ObservedNode> | undefined;

  constructor(deps: ReplicationDeps, store: Pick<RoleStore, 'row'>, observer: DrObserver) {
    this.#deps = deps;
    this.#store = store;
    this.event = (kind, level, text) => {
      deps.env.log.named('replication').write(level, text);
      observer.event(kind, level, text);
    };
  }

  /** The running follower. Undefined unless this cluster is a warm standby, and in an isolated copy such as a drill. */
  get follower(): SourceFollower | undefined {
    return this.#follower;
  }

  /** Opens the follower at the start of a role that has a source. */
  async open(): Promise<SourceFollower | undefined> {
    await this.#loadApplied();
    this.#follower ??= await this.#createFollower();
    return this.#follower;
  }

  /** Closes the follower after the last role with a source has stopped. */
  async close(): Promise<void> {
    const follower = this.#follower;
    this.#follower = undefined;
    this.#credential = undefined;
    this.#applied = undefined;
    await follower?.close();
  }

  /** Returns the source's settings and the credential for it. */
  access(): SourceAccess {
    const source = sourceIn(this.#store.row());
    assert(source !== undefined, 'only a warm standby has a source');
    return { source, credential: this.#credential };
  }

  /** Call it with the commit that stores the credential, so that no call pairs the old credential with new addresses. */
  setCredential(credential: SourceCredential): void {
    this.#credential = credential;
  }

  /** Returns the snapshot whose data this cluster holds. */
  applied(): AppliedSnapshot | undefined {
    return this.#applied;
  }

  /** Finishes or discards a snapshot that was only partly applied, so that the data is that of one whole snapshot. */
  async settle(signal: Signal): Promise<void> {
    await settleJournal(this.#deps.barrier, signal);
    await this.#loadApplied();
  }

  /** Probes the source: once (`sight`), or until it is known whether it has stopped (`confirmStop`). */
  async ask(how: 'sight' | 'confirmStop', signal: Signal): Promise<ObservedNode> {
    // A standby node has no follower, nor has a role that failed to start. A follower that never runs holds no resources.
    const follower = this.#follower ?? (await this.#createFollower());
    return follower?.[how](signal) ?? { kind: 'unreachable', reason: SOURCE_TEXT.isolated };
  }

  /**
   * Probes the source for callers without a token. Concurrent callers get the result of one probe, so that they cannot flood the
   * source.
   */
  sharedProbe(signal: Signal): Promise<ObservedNode> {
    this.#sharedProbe ??= this.ask('sight', signal).finally(() => {
      this.#sharedProbe = undefined;
    });
    return this.#sharedProbe;
  }

  /** Returns the follower's state in the form of a DR secondary's, which the status and readiness read. */
  view(): SecondaryView & { readonly source: SourceView } {
    const { clock } = this.#deps.env;
    const source: SourceView = {
      ...(this.#follower?.view() ?? { state: 'starting', activity: 'waiting' }),
      settings: this.access().source,
      applied: this.#applied,
    };
    const { state, heard, error, applied } = source;
    const time = heard?.time ?? applied?.requested;
    return {
      ...newSecondaryView(),
      source,
      error,
      state: state === 'following' ? 'stream-wals' : 'idle',
      connection: state === 'following' ? 'ready' : state === 'starting' ? 'connecting' : 'transient_failure',
      contact:
        time === undefined ? undefined : { time, head: NO_HEAD, sealed: false, complete: applied?.requested },
      heardMonotonic: heard?.monotonic,
      clockSkewMs: heard?.node.clockSkewMs ?? 0,
      bytesReceived: applied?.bytes ?? 0,
      fresh: applied && {
        primaryTime: applied.requested,
        monotonic: clock.monotonic() - (clock.now() - applied.requested),
      },
    };
  }

  async #createFollower(): Promise<SourceFollower | undefined> {
    this.#credential = await this.#deps.barrier.read(loadCredential);
    return (await this.#deps.loadSourceReader?.())?.createFollower(this);
  }

  async #loadApplied(): Promise<void> {
    this.#applied = await this.#deps.barrier.read((tx) => getJson<AppliedSnapshot>(tx, APPLIED_KEY));
  }
}
