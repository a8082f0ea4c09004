import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { succeeded } from '../world/api.ts';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { Operation } from '../world/operations.ts';
import type { Revocation, World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** How long a primary may take to apply what a rejoined cluster has brought along, in ms. */
const APPLY_MS_MAX = 15_000;
const POLL_MS = 500;

/** A history that a cluster has given up, and the oldest index in its WAL at that time. */
type GivenUp = { readonly machine: string; readonly head: Head; readonly oldest: number };

export const R60: Invariant = {
  id: 'R60',
  sentence:
    'A revocation only moves forward: a restore keeps it, and a rejoin applies it, without a command of an operator.',
  watch: (world) => {
    /** Each machine's last consistent state. */
    const whole = new Map<string, GivenUp>();
    let rejoined: GivenUp[] = [];
    const restored = new Map<Machine, Head>();
    const forget = ({ name }: Machine) => {
      whole.delete(name);
      rejoined = rejoined.filter(({ machine }) => machine !== name);
    };
    return {
      committed({ disk, after: { head, oldest, repairing }, current }) {
        if (!current || repairing) return;
        const before = whole.get(disk.name);
        whole.set(disk.name, { machine: disk.name, head, oldest });
        const last = before && world.history.records.get(before.head.hash);
        if (before && last && !world.history.holds(head, last)) rejoined.push(before);
      },
      switched(machine, from) {
        // A new copy of all data replaces the stranded sets too.
        forget(machine);
        const isRestore = world.commands.some(
          (one) => one.kind === 'restore' && one.machine === machine && one.ended === undefined,
        );
        if (from && isRestore) restored.set(machine, from.head);
      },
      renewed: forget,
      answered(machine, request, reply) {
        const [use, before] = [world.operations.of(request), restored.get(machine)];
        if (use?.kind !== 'use' || before === undefined || !succeeded(reply)) return;
        if (
          revokedTokens(world).some(
            ({ subject, fact }) => subject === use.subject && world.history.holds(before, fact),
          )
        )
          world.violate(
            'R60',
            `#${use.number} used a token on ${machine.name} that was revoked before its restore`,
          );
      },
      async phaseEnded() {
        if (world.phase === 'safety' || world.mixed()) return;
        const primary = world.machines.find(
          (machine) => machine.vault?.core.replication.drMode() === 'primary',
        );
        const head = primary && world.history.standing(primary.name)?.head;
        if (primary === undefined || head === undefined) return;
        // A disk that was set back has forgotten its stranded sets.
        const kept = rejoined.filter(({ machine }) => !world.rolledBack.has(machine));
        const end = world.now + APPLY_MS_MAX;
        for (const { what, fact, worksOn } of revocations(world)) {
          const isKnown =
            kept.some((one) => fact.index >= one.oldest && world.history.holds(one.head, fact)) ||
            [...restored.values()].some((before) => world.history.holds(before, fact));
          // What a rehearsal has revoked is not meant for the original (R62).
          if (!isKnown || world.history.holds(head, fact) || world.copies.has(fact.origin)) continue;
          world.count('revocation carried forward');
          while (await worksOn(primary)) {
            if (world.now >= end) return world.violate('R60', `${what} works again on ${primary.name}`);
            await world.scheduler.sleep(POLL_MS);
          }
        }
      },
    };
  },
};

function revocations(world: World): readonly Revocation[] {
  const ofTokens = revokedTokens(world).map(({ number, value: token, fact }) => ({
    what: `the token that #${number} revoked`,
    fact,
    worksOn: async (machine: Machine) =>
      succeeded(await machine.call('read', 'auth/token/lookup-self', { token })),
  }));
  return [...ofTokens, ...world.revocations];
}

/** The acknowledged revocations of clients that ended a token. */
function revokedTokens({ operations }: World): readonly (Operation & { readonly fact: Fact })[] {
  return operations.all.flatMap(({ fact, ...operation }) =>
    operation.kind === 'revoke' && operation.outcome === 'acknowledged' && fact ? { ...operation, fact } : [],
  );
}
