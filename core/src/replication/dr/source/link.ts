/**
 * The link of a warm standby to its source. It outlasts the roles, so that the conversion of the initial sync is continued
 * incrementally, and a promotion knows what the stopped follower has seen.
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
import type { FollowerHost, NodeSighting, SourceAccess, SourceFollower, SourceView } from './follower.ts';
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
  #sharedSighting: Promise<NodeSighting> | undefined;

  constructor(deps: ReplicationDeps, store: Pick<RoleStore, 'row'>, observer: DrObserver) {
    this.#deps = deps;
    this.#store = store;
    this.event = (kind, level, text) => {
      deps.env.log.named('replication').write(level, text);
      observer.event(kind, level, text);
    };
  }

  /** Undefined in other roles, and in an isolated copy. */
  get follower(): SourceFollower | undefined {
    return this.#follower;
  }

  /** At the start of a role with a source. */
  async open(): Promise<SourceFollower | undefined> {
    await this.#loadApplied();
    this.#follower ??= await this.#createFollower();
    return this.#follower;
  }

  /** After the last role with a source has stopped. */
  async close(): Promise<void> {
    const follower = this.#follower;
    this.#follower = undefined;
    this.#credential = undefined;
    this.#applied = undefined;
    await follower?.close();
  }

  access(): SourceAccess {
    const source = sourceIn(this.#store.row());
    assert(source !== undefined, 'only a warm standby has a source');
    return { source, credential: this.#credential };
  }

  /** With the commit that stores it, so that no call pairs the old credential with new addresses. */
  setCredential(credential: SourceCredential): void {
    this.#credential = credential;
  }

  applied(): AppliedSnapshot | undefined {
    return this.#applied;
  }

  async settle(signal: Signal): Promise<void> {
    await settleJournal(this.#deps.barrier, signal);
    await this.#loadApplied();
  }

  async ask(how: 'sight' | 'confirmStop', signal: Signal): Promise<NodeSighting> {
    // A standby node has no follower, and neither has a role that failed to start. One that never runs holds nothing.
    const follower = this.#follower ?? (await this.#createFollower());
    return follower?.[how](signal) ?? { kind: 'unreachable', reason: SOURCE_TEXT.isolated };
  }

  /** For callers without a token: they share one round. */
  sharedSight(signal: Signal): Promise<NodeSighting> {
    this.#sharedSighting ??= this.ask('sight', signal).finally(() => {
      this.#sharedSighting = undefined;
    });
    return this.#sharedSighting;
  }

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
