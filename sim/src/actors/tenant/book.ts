/**
 * Tracks a tenant's operations and their expected effects. Every success is tied to its WAL entry, so the response that a cluster
 * must give follows from the history up to its head, regardless of failovers.
 */
import type { Json, Request } from '@holdfast/core/model/logical/request';
import type { Reply } from '../../world/api.ts';
import { succeeded } from '../../world/api.ts';
import type { Fact } from '../../world/history.ts';
import type { Machine } from '../../world/machine.ts';
import type { World } from '../../world/world.ts';

/** What a response is checked against, captured when it leaves the process. */
export type Observation = {
  readonly status: number;
  readonly body: Json;
  /** Whether the history of the responding cluster contains a WAL entry. */
  readonly held: (fact: Fact) => boolean;
  /** The WAL entry of this call. */
  readonly fact: Fact | undefined;
};

/** The violated invariant and a description, or undefined if there is none. */
export type CheckResult = readonly [invariant: string, text: string] | undefined;

export type TenantCall = {
  readonly what: string;
  readonly operation: Request['operation'];
  readonly path: string;
  readonly token: string | undefined;
  readonly body?: Json;
  readonly query?: Request['query'];
  readonly wrapTtlMs?: number;
  /** A key that the WAL entry of a success must have written. If absent, the call need not write. */
  readonly writes?: RegExp | ((body: Json) => RegExp);
  /** A success may also find that there was nothing to do. */
  readonly mayDoNothing?: boolean;
  readonly judge?: (seen: Observation) => CheckResult;
};

export type CallResult = {
  readonly status: number;
  readonly body: Json;
  readonly fact: Fact | undefined;
  readonly ok: boolean;
  /** The outcome is unknown and may still take effect, so what the call touched is never used again. */
  readonly doubtful: boolean;
};

/** Sends a tenant's call to `machine`, and checks the response. */
export async function perform(world: World, machine: Machine, act: TenantCall): Promise<CallResult> {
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
    // The expected response is not known exactly if the cluster's data was replaced during the call.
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

/** Returns the first WAL entry that `machine` created since `time` and that wrote a key matching `pattern`. */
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

/** Returns the first key that `fact` wrote and that matches `pattern`. */
export function keyIn(fact: Fact, pattern: RegExp): string | undefined {
  return fact.record.ops.find(({ key }) => pattern.test(key))?.key;
}

/** Returns a pattern for the accessor row of the token, or wrapping token, in a response. */
export function accessorRow(body: Json): RegExp {
  const made = (body['auth'] ?? body['wrap_info'] ?? {}) as { accessor?: string };
  return new RegExp(`^local/token/(?:accessor|ns-accessor/\\w+)/${made.accessor ?? '-'}$`);
}

/** A change and its WAL entry. */
export type Event<T> = { readonly fact: Fact; readonly what: T };

/** Returns those of `events` that a history contains, in its order. */
export function inHistory<T>(events: readonly Event<T>[], held: (fact: Fact) => boolean): readonly T[] {
  return events
    .filter(({ fact }) => held(fact))
    .sort((a, b) => a.fact.index - b.fact.index)
    .map(({ what }) => what);
}

/** Whether this world injects faults that can cause internal errors. */
function mayFail(world: World): boolean {
  const { faults, profile } = world.scenario;
  const failing = (['disk-error', 'disk-full', 'read-error', 'audit-failure', 'roll-back'] as const).some(
    (kind) => faults[kind] !== undefined,
  );
  return failing || profile.startsWith('disk-') || world.damaged.size > 0 || world.rolledBack.size > 0;
}
