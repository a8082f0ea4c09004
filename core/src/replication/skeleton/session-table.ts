/**
 * Tracks, on a primary, the latest session of each secondary since the primary started.
 *
 * Invariants
 *   -    A secondary has at most one connected session, and a revoked one has none.
 *   R8   Two clones of one secondary cannot take turns connecting under the same identity.
 */
import { AssertionError } from '../../base/assert.ts';
import type { Env } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import type { AnyFrame } from '../link/frames/codec.ts';
import { followerOf, type WalFollower } from '../sync/retention.ts';
import { type Session, SILENT_MS } from './session.ts';
import type { StrandedRows } from './stranded/rows.ts';

type SessionProgress = NonNullable<Parameters<typeof followerOf>[0]>;

/** A primary's work on the connection of one admitted secondary. */
export interface Sender<View> {
  readonly hello: { readonly secondaryId: string; readonly instanceId: string };
  readonly session: Pick<Session<AnyFrame>, 'connection' | 'lastHeardMonotonic' | 'close' | 'fail'>;
  readonly strandedRows: StrandedRows;
  view(): View;
  /** Resolves when either side closes the connection, or throws what ended it. */
  run(): Promise<void>;
}

type Entry<S, View> =
  { readonly kind: 'connected'; readonly sender: S } | { readonly kind: 'disconnected'; readonly last: View };

export class SessionTable<S extends Sender<View>, View extends SessionProgress> {
  readonly #env: Env;
  readonly #noun: string;
  readonly #startedMonotonic: number;
  readonly #entries = new Map<string, Entry<S, View>>();

  /** `noun` names a secondary in the log. */
  constructor(env: Env, noun: string) {
    this.#env = env;
    this.#noun = noun;
    this.#startedMonotonic = env.clock.monotonic();
  }

  /** Runs `sender` in place of its secondary's previous one. Never rejects. */
  async serve(sender: S, isEnrolled: () => Promise<boolean>): Promise<void> {
    const log = this.#env.log.named('replication');
    const { session } = sender;
    const secondary = sender.hello.secondaryId;
    this.connected(secondary)?.session.close();
    this.#entries.set(secondary, { kind: 'connected', sender });
    // A revocation that committed since the admission found no session to close.
    if (!(await isEnrolled().catch((error: unknown) => session.fail(error)))) session.close();
    log.write('info', `${this.#noun} connected`, { secondary, address: session.connection.remoteAddress });
    try {
      await sender.run();
      log.write('info', `${this.#noun} disconnected`, { secondary });
    } catch (error) {
      const level = error instanceof AssertionError ? 'error' : 'warn';
      log.write(level, `lost the connection to ${this.#noun}`, { secondary, error: String(error) });
    }
    if (this.connected(secondary) === sender)
      this.#entries.set(secondary, { kind: 'disconnected', last: { ...sender.view(), connected: false } });
  }

  /** Disconnects and forgets a secondary that was revoked. */
  remove(id: string): void {
    this.connected(id)?.session.close();
    this.#entries.delete(id);
  }

  /** Disconnects the secondary `id`, unless its process is `instanceId`. */
  keepOnly(id: string, instanceId: string): void {
    const sender = this.connected(id);
    if (sender?.hello.instanceId !== instanceId) sender?.session.close();
  }

  connected(id: string): S | undefined {
    const entry = this.#entries.get(id);
    return entry?.kind === 'connected' ? entry.sender : undefined;
  }

  allConnected(): readonly S[] {
    return [...this.#entries.keys()].flatMap((id) => this.connected(id) ?? []);
  }

  view(id: string): View | undefined {
    const entry = this.#entries.get(id);
    return entry && viewOf(entry);
  }

  views(): readonly View[] {
    return [...this.#entries.values()].map(viewOf);
  }

  /**
   * Returns the sender that is connected to another process with this secondary's ID, which may be a clone. Undefined if there is
   * none, or if that process has gone silent.
   */
  elsewhere({ secondaryId, instanceId }: Sender<View>['hello']): S | undefined {
    const other = this.connected(secondaryId);
    if (!other?.view().connected || other.hello.instanceId === instanceId) return undefined;
    return this.#env.clock.monotonic() - other.session.lastHeardMonotonic < SILENT_MS ? other : undefined;
  }

  /** What each of these secondaries still needs of the WAL. */
  followers(secondaries: readonly { readonly id: string }[]): readonly WalFollower[] {
    const now = this.#env.clock.monotonic();
    return secondaries.map(({ id }) => followerOf(this.view(id), this.#startedMonotonic, now));
  }

  /** The stranded sets that a secondary keeps. Reading them throws Fault when it is unreachable. */
  strandedRows(id: string): StrandedRows {
    return (prefix, after) =>
      this.connected(id)?.strandedRows(prefix, after) ?? Promise.reject(new Fault('it is not connected'));
  }
}

function viewOf<View>(entry: Entry<Sender<View>, View>): View {
  return entry.kind === 'connected' ? entry.sender.view() : entry.last;
}
