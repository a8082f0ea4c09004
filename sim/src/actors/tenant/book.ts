/**
 * What one tenant has done and what must follow from it. Every success is tied to the record that holds it, so
 * that what a cluster must answer follows from the history behind its head, whatever failovers there were.
 */
import type { Json, Request } from '@holdfast/core/model/logical/request';
import type { Reply } from '../../world/api.ts';
import { succeeded } from '../../world/api.ts';
import type { Fact } from '../../world/history.ts';
import type { Machine } from '../../world/machine.ts';
import type { World } from '../../world/world.ts';

/** What an answer is judged by, at the moment it leaves the process. */
export type Seen = {
  readonly status: number;
  readonly body: Json;
  /** Whether the history of the cluster that answers holds a record. */
  readonly held: (fact: Fact) => boolean;
  /** The record of this very call. */
  readonly fact: Fact | undefined;
};

/** An invariant and how it is broken. */
export type Verdict = readonly [invariant: string, text: string] | undefined;

export type Act = {
  readonly what: string;
  readonly operation: Request['operation'];
  readonly path: string;
  readonly token: string | undefined;
  readonly body?: Json;
  readonly query?: Request['query'];
  readonly wrapTtlMs?: number;
  /** A key that the record of a success has written; absent: it need not write any. */
  readonly writes?: RegExp | ((body: Json) => RegExp);
  /** A success may also find that there was nothing to do. */
  readonly mayDoNothing?: boolean;
  readonly judge?: (seen: Seen) => Verdict;
};

export type Done = {
  readonly status: number;
  readonly body: Json;
  readonly fact: Fact | undefined;
  readonly ok: boolean;
  /** Nobody knows whether it was done, or will be: what it touched is left alone for ever. */
  readonly doubtful: boolean;
};

export async function perform(world: World, machine: Machine, act: Act): Promise<Done> {
  const invoked = world.now;
  const before = world.history.standing(machine.name)?.head;
  let fact: Fact | undefined;
  let asked: Request | undefined;
  const answered = (reply: Reply): void => {
    if (reply.kind !== 'answered' || world.mixed()) return;
    const head = world.history.standing(machine.name)?.head;
    if (head === undefined || before === undefined) return;
    if (act.writes !== undefined && succeeded(reply)) {
      const pattern = typeof act.writes === 'function' ? act.writes(reply.body) : act.writes;
      fact = factSince(world, machine, invoked, pattern);
      const kept = fact !== undefined && world.history.holds(head, fact);
      if (!kept && !(fact === undefined && act.mayDoNothing === true)) {
        world.violate('R1', `${act.what} on ${machine.name} was acknowledged, and no record has it`);
      }
    }
    if (reply.status === 500 && !mayFail(world)) {
      world.violate('R6', `${act.what} on ${machine.name} failed although nothing is wrong with it`);
    }
    // Data that was exchanged in the middle of a call gives no sharp answers.
    const begun = world.history.records.get(before.hash);
    if (begun !== undefined && !world.history.holds(head, begun)) return;
    const held = (one: Fact) => world.history.holds(head, one);
    const verdict = act.judge?.({ status: reply.status, body: reply.body, held, fact });
    if (verdict !== undefined) world.violate(verdict[0], `${act.what} on ${machine.name}: ${verdict[1]}`);
  };
  const { operation, path, token, body, query, wrapTtlMs } = act;
  const reply = await machine.call(operation, (world.scenario.namespace ?? '') + path, {
    token,
    ...(body !== undefined && { body }),
    ...(query !== undefined && { query }),
    wrapTtlMs,
    asked: (request) => {
      asked = request;
      world.answers.set(request.id, answered);
    },
  });
  if (asked !== undefined && reply.kind !== 'lost') world.answers.delete(asked.id);
  const status = reply.kind === 'answered' ? reply.status : 0;
  world.note('tenant', `${act.what} ${machine.name}: ${reply.kind === 'answered' ? status : reply.kind}`);
  return {
    status,
    body: reply.kind === 'answered' ? reply.body : {},
    fact,
    ok: succeeded(reply),
    doubtful: reply.kind === 'lost' || status >= 500,
  };
}

/** The first record that `machine` made since `time` and that wrote a key like `pattern`. */
function factSince(world: World, machine: Machine, time: number, pattern: RegExp): Fact | undefined {
  const { facts } = world.history;
  let found: Fact | undefined;
  for (let at = facts.length - 1; at >= 0; at--) {
    const fact = facts[at];
    if (fact === undefined || fact.time < time) break;
    if (fact.origin === machine.name && keyIn(fact, pattern) !== undefined) found = fact;
  }
  return found;
}

/** The first key that `fact` wrote and that is like `pattern`. */
export function keyIn(fact: Fact, pattern: RegExp): string | undefined {
  return fact.record.ops.find(({ key }) => pattern.test(key))?.key;
}

/** The row that only the token in an answer has, or the wrapping token. */
export function accessorRow(body: Json): RegExp {
  const made = (body['auth'] ?? body['wrap_info'] ?? {}) as { accessor?: string };
  return new RegExp(`^local/token/(?:accessor|ns-accessor/\\w+)/${made.accessor ?? '-'}$`);
}

/** Something that was done, and its record. */
export type Event<T> = { readonly fact: Fact; readonly what: T };

/** Those of `events` that a history holds, in its order. */
export function inHistory<T>(events: readonly Event<T>[], held: (fact: Fact) => boolean): readonly T[] {
  return events
    .filter(({ fact }) => held(fact))
    .sort((a, b) => a.fact.index - b.fact.index)
    .map(({ what }) => what);
}

/** Whether something happens in this world that answers may be internal errors for. */
function mayFail(world: World): boolean {
  const { faults, profile } = world.scenario;
  const failing = (['disk-error', 'disk-full', 'read-error', 'audit-failure', 'roll-back'] as const).some(
    (kind) => faults[kind] !== undefined,
  );
  return failing || profile.startsWith('disk-') || world.damaged.size > 0 || world.rolledBack.size > 0;
}
