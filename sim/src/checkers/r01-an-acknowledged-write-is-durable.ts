import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { Fact } from '../world/history.ts';
import { type Operation, writes } from '../world/operations.ts';
import type { World } from '../world/world.ts';
import type { Checker, Invariant } from './checker.ts';
import { frameIn } from './frames.ts';
import { durableHead } from './inbox.ts';

/** The frame types that report their sender's WAL position. */
const RECORDS = 8;
const ACK = 9;
const PONG = 12;

export const R1: Invariant = {
  id: 'R1',
  sentence: 'An acknowledged write is durable before its response leaves the process.',
  watch: (world) => ({
    ...watchLinks(world),
    answered(machine, request) {
      const operation = world.operations.of(request);
      if (operation?.outcome !== 'acknowledged' || !writes(operation.kind)) return;
      const standing = world.history.standing(machine.name);
      const { fact } = operation;
      if (fact === undefined) {
        // Nothing had to be written when there was nothing to delete.
        const nothing = operation.kind === 'delete' || operation.kind === 'revoke';
        if (!nothing || (isThere(world, operation) && !mayHaveEnded(world, operation))) {
          world.violate(
            'R1',
            `#${operation.number} ${operation.kind} was acknowledged, and no record has it`,
          );
        }
      } else if (standing === undefined || !world.history.holds(standing.head, fact)) {
        world.violate(
          'R1',
          `#${operation.number} was acknowledged, but record ${fact.index} is not on the disk`,
        );
      }
    },
  }),
};

function watchLinks(world: World): Checker {
  /** The last WAL entry that each secondary has acknowledged, until a repair or other data replaces its history. */
  const promised = new Map<string, Fact>();
  const checkKept = (name: string, head: Pick<Head, 'hash'> | undefined, when: string) => {
    const fact = promised.get(name);
    if (fact && head && !world.rolledBack.has(name) && !world.history.holds(head, fact))
      world.violate('R1', `${name} has acknowledged record ${fact.index}, and lacks it ${when}`);
  };
  return {
    /** Neither side of a link may acknowledge a WAL entry, or report it as its head, before it is on its disk. */
    sent(from, to, _connection, frame) {
      const kind = frame[0];
      if (kind !== ACK && kind !== PONG && kind !== RECORDS) return;
      const decoded = frameIn(frame);
      const isAck = decoded?.kind === 'ack';
      const told = isAck ? decoded.index : decoded && 'head' in decoded ? decoded.head?.index : undefined;
      if (told === undefined) return;
      const stands = isAck ? durableHead(world, world.machine(from)) : world.history.standing(from)?.head;
      if (told > (stands?.index ?? 0))
        world.violate('R1', `${from} tells ${to} of record ${told} and stands at ${stands?.index ?? 0}`);
      const fact = isAck && told === stands?.index ? world.history.records.get(stands.hash) : undefined;
      if (fact !== undefined) promised.set(from, fact);
    },
    committed({ disk, before, after, fresh, current }) {
      if (!current) return;
      if (after.repairing) promised.delete(disk.name);
      if (fresh.length > 0) checkKept(disk.name, before?.head, 'after its promotion');
    },
    booted: (machine) => checkKept(machine.name, durableHead(world, machine), 'after a start'),
    switched: ({ name }) => void promised.delete(name),
    renewed: ({ name }) => void promised.delete(name),
  };
}

/** Whether the target of a deletion exists in the data of its cluster. */
function isThere(world: World, operation: Operation): boolean {
  const head = world.history.standing(operation.machine.name)?.head;
  const key = world.operations.keyOf(operation);
  const facts = world.history.byKey.get(key) ?? [];
  if (head === undefined) return false;
  const last = facts.filter((fact) => world.history.holds(head, fact)).at(-1);
  return (
    last?.record.ops.some((op) => world.history.named(op.key) === key && op.value !== undefined) ?? false
  );
}

/** Whether the token that a revocation names may have expired, by some machine's clock. */
function mayHaveEnded(world: World, revocation: Operation): boolean {
  if (revocation.kind !== 'revoke') return false;
  const made = world.operations.all.find(
    ({ kind, body }) =>
      kind === 'token' &&
      (body['auth'] as { accessor?: string } | undefined)?.accessor === revocation.subject,
  );
  const clocksDiffer = world.scenario.skewMs > 0 || (world.injected.get('clock-jump') ?? 0) > 0;
  return made === undefined || clocksDiffer || world.now - made.invoked >= Number(made.value) * 1000;
}
