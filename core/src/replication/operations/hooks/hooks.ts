/**
 * Notifies the configured hooks of each role change of this cluster. Without a hook it stores and runs nothing. The journal
 * stores each event and its deliveries. `HookEdge` is what the server supplies: the configured hooks, and access to
 * `public_addr`.
 *
 *   stored role ─▶ event (role-change.ts) ─▶ journal.ts ─▶ one sender.ts for each hook ─▶ edge.ts
 */
import type { HookEvent, HooksStatus, HooksTest, PublicAddressCheck } from '@holdfast/api/hooks';
import type { Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { Jobs } from '../../../base/jobs.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Dr } from '../../dr/dr.ts';
import type { Performance } from '../../performance/performance.ts';
import type { HookEdge } from './edge.ts';
import { HookJournal, type HookJournalEntry, isDeliveryOpen } from './journal.ts';
import { checkPublicAddress } from './public-address.ts';
import { drRole } from './role-change.ts';
import { HookSender, type SenderParts } from './sender.ts';
import { deliveriesOf } from './views.ts';

/**
 * The polling interval for changes that no command makes, such as a secondary's arrival in a new epoch, and for retrying a failed
 * commit.
 */
const RECORD_INTERVAL_MS = 1000;
const GAUGES = /^vault\.replication\.hook\./;

type EventFacts = Pick<HookEvent, 'id' | 'type' | 'set' | 'epoch' | 'sequence' | 'role'> &
  Pick<HookJournalEntry, 'time'>;

export class Hooks {
  readonly #dr: Dr;
  readonly #performance: Performance;
  readonly #edge: HookEdge;
  readonly #jobs: Jobs;
  #isActive = false;
  /** Present while this node is active, from its first hook on. */
  #journal: HookJournal | undefined;
  /** Present once the journal has been read. */
  #senders: { readonly parts: SenderParts; readonly names: Set<string> } | undefined;
  /** The number of running role changes that began without a journal. The journal is not opened until they end. */
  #unjournalled = 0;
  #checking: Promise<PublicAddressCheck> | undefined;
  #isTesting = false;

  readonly #record = {
    name: 'journal a role change for the hooks',
    failure: ['error', 'could not journal a role change for the hooks; retrying'],
    run: async () => {
      await this.#journal?.record();
      this.#publish();
    },
  } as const;

  constructor(dr: Dr, performance: Performance, edge: HookEdge = { hooks: [] }) {
    this.#dr = dr;
    this.#performance = performance;
    this.#edge = edge;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  async start(sealed: Signal): Promise<void> {
    this.#jobs.start(sealed);
    this.#isActive = true;
    if (this.#needsJournal()) await this.#openJournal();
  }

  async stop(): Promise<void> {
    const journal = this.#journal;
    const stopped = this.#jobs.stop();
    journal?.changes.wake();
    this.#isActive = false;
    this.#journal = undefined;
    this.#senders = undefined;
    await stopped;
    if (journal !== undefined) this.#dr.deps.env.metrics.withdraw(GAUGES);
  }

  /**
   * Loads the current hook configuration. The journal identifies a hook by name, so pending deliveries continue with its new
   * settings.
   */
  reload(): void {
    if (this.#needsJournal()) this.#jobs.once({ ...this.#record, run: () => this.#openJournal() });
    if (this.#senders === undefined) return;
    this.#startSenders();
    this.#journal?.changes.wake();
    this.#dr.deps.env.metrics.withdraw(GAUGES);
    this.#publish();
  }

  /** Wraps the commit of each role change. Its event is journalled in the background. */
  aroundRoleChange<T>(change: () => Promise<T>): Promise<T> {
    if (this.#journal !== undefined)
      return this.#journal.duringRoleChange(change).finally(() => this.#jobs.once(this.#record));
    const changed = change();
    const ended = () => {
      this.#unjournalled -= 1;
      this.reload();
    };
    this.#unjournalled += 1;
    changed.then(ended, ended);
    return changed;
  }

  /** Returns the journal's entries, oldest first, including the role change that has just ended. */
  async entries(): Promise<readonly HookJournalEntry[]> {
    // The periodic task reports a failure.
    await this.#journal?.record().catch(() => undefined);
    return this.#journal?.entries() ?? [];
  }

  async status(): Promise<HooksStatus> {
    return {
      hooks: this.#edge.hooks.map(({ name, type, events }) => ({ name, type, events })),
      deliveries: deliveriesOf((await this.entries()).toReversed()),
      public_address: (await this.publicAddress()) ?? null,
    };
  }

  /** `public_addr`, if it is set. */
  get publicUrl(): string | undefined {
    return this.#edge.publicAddress?.url;
  }

  /** Checks where `public_addr` leads. Undefined without `public_addr` or DR replication. */
  async publicAddress(): Promise<PublicAddressCheck | undefined> {
    return drRole(this.#dr).role === 'disabled' ? undefined : this.#checkPublicAddress();
  }

  /** Whether `public_addr` leads to this cluster, also without DR replication. Undefined if it is not set. */
  async isReachedByClients(): Promise<boolean | undefined> {
    const check = await this.#checkPublicAddress();
    return check && check.state === 'reaches';
  }

  /** Checks `public_addr`. Callers need no token, so concurrent calls share one request. */
  #checkPublicAddress(): Promise<PublicAddressCheck> | undefined {
    const { publicAddress } = this.#edge;
    if (publicAddress === undefined) return undefined;
    this.#checking ??= checkPublicAddress(this.#dr, publicAddress).finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  /** Sends a test event once to the hook `name`, or to all for ''. It is not journalled. */
  async test(name: string): Promise<HooksTest> {
    const { clock, entropy } = this.#dr.deps.env;
    const chosen = this.#edge.hooks.filter((hook) => name === '' || hook.name === name);
    if (chosen.length === 0)
      throw badRequest(`the configuration of the active node has no hook${name && ' of that name'}`);
    if (this.#isTesting) throw new Refusal(409, 'another test of the hooks is running');
    const test = { id: uuid(entropy), type: 'test', role: 'test', sequence: 0, time: clock.now() } as const;
    const event = this.#eventOf({ ...drRole(this.#dr), ...test });
    const started = clock.monotonic();
    this.#isTesting = true;
    try {
      const results = await Promise.all(
        chosen.map(async (hook) => {
          const outcome = await hook.run(event, this.#dr.state.signal());
          return {
            hook: hook.name,
            ok: outcome.error === null,
            ms: Math.round(clock.monotonic() - started),
            ...outcome,
          };
        }),
      );
      return {
        ok: results.every(({ ok }) => ok),
        results,
        public_address: (await this.publicAddress()) ?? null,
      };
    } finally {
      this.#isTesting = false;
    }
  }

  #needsJournal(): boolean {
    return (
      this.#isActive && this.#journal === undefined && this.#unjournalled === 0 && this.#edge.hooks.length > 0
    );
  }

  async #openJournal(): Promise<void> {
    const edge = this.#edge;
    const journal = new HookJournal(this.#dr, edge);
    this.#journal = journal;
    // A storage that accepts no writes must not prevent the start. The age of the next events is then unknown.
    const inherited = await journal.record().then(
      () => journal.entries().at(-1)?.sequence ?? 0,
      () => Number.POSITIVE_INFINITY,
    );
    if (this.#journal !== journal) return;
    const eventOf = (entry: HookJournalEntry) => this.#eventOf(entry);
    const parts = { dr: this.#dr, performance: this.#performance, edge, journal, inherited, eventOf };
    this.#senders = { parts, names: new Set() };
    this.#jobs.every(RECORD_INTERVAL_MS, this.#record);
    this.#startSenders();
  }

  #startSenders(): void {
    if (this.#senders === undefined) return;
    const { parts, names } = this.#senders;
    const configured = new Set(this.#edge.hooks.map(({ name }) => name));
    for (const name of configured) {
      if (names.has(name)) continue;
      names.add(name);
      const sender = new HookSender(name, parts);
      this.#jobs.once({
        name: 'deliver events to hooks',
        failure: ['error', 'a hook has stopped'],
        run: (signal) => sender.run(signal),
      });
    }
    for (const { hook, event } of deliveriesOf(parts.journal.entries()).filter(isDeliveryOpen)) {
      if (!configured.has(hook))
        this.#dr.log.write('warn', 'an event is pending for a hook that is no longer configured', {
          hook,
          event,
        });
    }
  }

  /** Builds the event with the current addresses, because the node that journalled it may be gone. */
  #eventOf({ id, type, time, set, epoch, sequence, role }: EventFacts): HookEvent {
    const { clusterId, clusterName = '', apiAddress, clusterAddresses } = this.#dr.self.identity(set);
    return {
      id,
      type,
      timestamp: rfc3339(time),
      set,
      epoch,
      ...((type === 'dr.promote' || type === 'test') && this.#journal?.originOf({ set, epoch })),
      sequence,
      role,
      cluster_id: clusterId,
      cluster_name: clusterName,
      api_address: apiAddress,
      cluster_addresses: clusterAddresses,
      public_address: this.publicUrl ?? '',
    };
  }

  #publish(): void {
    const deliveries = this.#journal?.entries().flatMap((entry) => entry.deliveries) ?? [];
    for (const { name } of this.#edge.hooks) {
      const last = deliveries.findLast(
        ({ hook, state, error }) => hook === name && (state !== 'pending' || error !== null),
      );
      const isFailing = last !== undefined && last.state !== 'superseded' && last.error !== null;
      this.#dr.deps.env.metrics.gauge('vault.replication.hook.failing', Number(isFailing), { hook: name });
    }
  }
}
