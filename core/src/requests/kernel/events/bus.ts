/** The event notifications of one node. Without subscribers it has no listener, timer or task. */
import type { CompileRegex } from '../../../base/expression.ts';
import { OverShare, type Owner, ownerOf } from '../../../base/shares.ts';
import type { EventSink, Subscription, SubscriptionEnd } from '../../../model/events/event.ts';
import { type EventFilter, parseEventFilter } from '../../../model/events/filter.ts';
import type { MountEvent } from '../../../model/logical/mount-events.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { Core } from '../core.ts';
import { nodeEvent } from './cluster-events.ts';
import { Dispatcher, isServing, NOT_SERVING } from './dispatcher.ts';
import type { Interest } from './rights.ts';

/** The reason for closing, by the kind of the last event. */
const CLOSING_REASONS = {
  sealed: 'this node is being sealed or shut down',
  'step-down': 'this node is giving up the active role',
  'role-change': 'the role or the data of this cluster has changed',
} as const;

const FULL: SubscriptionEnd = {
  kind: 'unavailable',
  reason: 'too many event subscriptions; close some and try again',
};

export class EventBus {
  readonly #core: () => Core;
  readonly #loadRegex: (() => Promise<CompileRegex>) | undefined;
  #dispatcher: Dispatcher | undefined;

  constructor(core: () => Core, loadRegex?: () => Promise<CompileRegex>) {
    this.#core = core;
    this.#loadRegex = loadRegex;
  }

  parseFilter(source: string): Promise<EventFilter> {
    return parseEventFilter(source, this.#loadRegex);
  }

  /**
   * Checks a new subscription and returns the function that opens it. It changes nothing, so a handler may call it. Throws
   * Refusal 429 beyond the share of the token's namespace or entity.
   */
  admit(token: TokenEntry, interest: Interest): Subscription['open'] {
    const owner = ownerOf(token.namespace, token.entityId || token.parent || token.accessor);
    if (!this.#hasCapacity(owner)) throw new OverShare('subscriptions', 429, FULL.reason);
    return (sink) => {
      if (!isServing(this.#core())) return refuse(sink, NOT_SERVING);
      if (!this.#hasCapacity(owner)) return refuse(sink, FULL);
      if (!this.#dispatcher?.isOpen) this.#dispatcher = new Dispatcher(this.#core());
      return this.#dispatcher.add({ ...interest, owner, sink });
    };
  }

  /** Publishes an event of a mount. `prefix` is the mount's storage prefix. */
  notify(prefix: string, event: MountEvent): void {
    this.#dispatcher?.enqueue({ kind: 'of-mount', prefix, event });
  }

  /** Ends all subscriptions, with an event that says why. */
  close(cause: keyof typeof CLOSING_REASONS): void {
    const reason = CLOSING_REASONS[cause];
    this.#dispatcher?.close(
      { kind: cause === 'role-change' ? 'resync' : 'unavailable', reason },
      nodeEvent(cause, reason),
    );
    this.#dispatcher = undefined;
  }

  #hasCapacity(owner: Owner): boolean {
    return this.#dispatcher?.hasCapacity(owner) ?? true;
  }
}

/** Ends a subscription asynchronously, because `open` must return before it calls the sink. */
function refuse(sink: EventSink, ending: SubscriptionEnd): () => void {
  let isStopped = false;
  void Promise.resolve().then(() => isStopped || sink.end(ending));
  return () => {
    isStopped = true;
  };
}
