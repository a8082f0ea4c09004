import type { Fact } from '../world/history.ts';
import type { AccountCommand } from '../world/outside.ts';
import type { Invariant } from './checker.ts';

/** Allows for rounding to whole seconds and for the round trip to the external service, in ms. */
const SLACK_MS = 2000;

export const R31: Invariant = {
  id: 'R31',
  sentence:
    'An external credential is created once, lives as long as its lease, and is then revoked, also by a promoted cluster.',
  watch: (world) => {
    /** By account: the last WAL entry of the machine that requested it, at that time. The history up to it contains the lease. */
    const made = new Map<string, { readonly fact: Fact | undefined }>();

    function created({ user, from }: AccountCommand): void {
      if (made.has(user)) world.violate('R31', `${user} was made twice, now by ${from}`);
      const head = world.history.standing(from)?.head;
      made.set(user, { fact: head && world.history.records.get(head.hash) });
    }

    function dropped({ user, from }: AccountCommand): void {
      const loan = world.loans.find((one) => one.user === user);
      if (loan === undefined || loan.returned) return;
      const { clock } = world.machine(from);
      // A promoted cluster may lack the last renewal, or the confirmation of the lease.
      const failovers = world.commands.some(({ kind }) => kind === 'promote');
      if (!failovers && clock.now() < loan.until - SLACK_MS) {
        world.violate('R31', `${from} dropped ${user} ${loan.until - clock.now()} ms before its lease ended`);
      }
    }

    return {
      ordered(order) {
        if (order.verb === 'create') created(order);
        if (order.verb === 'drop') dropped(order);
      },
      phaseEnded(phase) {
        if (phase !== 'cold-restart') return;
        const primary = world.serving;
        const head = primary && world.history.standing(primary.name)?.head;
        if (head === undefined) return;
        for (const user of world.accounts.accounts) {
          const fact = made.get(user)?.fact;
          // The lease was lost with a site: replication is asynchronous.
          if (fact === undefined || !world.history.holds(head, fact)) continue;
          world.violate('R31', `${user} still exists, long after every lease has ended`);
        }
      },
    };
  },
};
