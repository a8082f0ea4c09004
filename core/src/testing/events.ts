/** Event subscribers for in-memory servers. */
import { text } from '../base/bytes.ts';
import type { TestClock } from '../base/testing/env.ts';
import type { Event, SubscriptionEnd } from '../model/events/event.ts';
import type { Request } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import type { RequestHandler } from '../requests/kernel/answer.ts';

export type Listener = {
  readonly events: readonly Event[];
  readonly ending: SubscriptionEnd | undefined;
  /** Returns what has arrived since the last call: `TYPE PATH` for an event, `end KIND` for the ending. */
  news(): Promise<string[]>;
  stop(): void;
};

/** Rejects with the status and the body of a refusal. */
export async function subscribe(
  vault: RequestHandler,
  clock: TestClock,
  type: string,
  request: Partial<Request>,
): Promise<Listener> {
  const answer = await vault.handle(
    testRequest({ operation: 'read', path: `sys/events/subscribe/${type}`, ...request }),
  );
  if (answer.subscription === undefined) throw new Error(`${answer.status} ${text(answer.body)}`);
  const events: Event[] = [];
  const lines: string[] = [];
  let ending: SubscriptionEnd | undefined;
  const stop = answer.subscription.open({
    take(event) {
      events.push(event);
      lines.push(`${event.type} ${event.namespace}${event.metadata['path']}`);
    },
    end(given) {
      ending = given;
      lines.push(`end ${given.kind}`);
    },
  });
  await clock.advance(1);
  return {
    events,
    get ending() {
      return ending;
    },
    news: () => clock.advance(1).then(() => lines.splice(0)),
    stop,
  };
}

/** The rule that lets a token subscribe, and one for the events of each path. */
export function eventPolicy(paths: readonly string[], types = '*'): string {
  const rules = paths.map(
    (path) =>
      `path "${path}" {\n capabilities = ["list", "subscribe"]\n subscribe_event_types = ["${types}"]\n}\n`,
  );
  return `path "sys/events/subscribe/*" { capabilities = ["read"] }\n${rules.join('')}`;
}
