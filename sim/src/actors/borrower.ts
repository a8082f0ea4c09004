/**
 * A client that leases accounts which an engine creates in an external service. It renews some, revokes some, and abandons the
 * rest.
 */
import { succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

export type Loan = {
  readonly user: string;
  readonly lease: string;
  /** The earliest expiry in ms since 1970, by the clock of the node that issued the lease. */
  until: number;
  returned: boolean;
};

export async function runBorrower(world: World): Promise<void> {
  const random = world.random('borrower');
  await mount(world);
  while (world.busy) {
    await world.scheduler.sleep(random.exponential(world.scenario.thinkMs));
    const machine = world.serving;
    if (machine === undefined || !world.busy) continue;
    const loan = random.chance(0.4) ? random.pick([...world.loans, undefined]) : undefined;
    if (loan === undefined || loan.returned) await borrow(world, machine);
    else if (random.chance(0.5)) await giveBack(machine, loan, random.chance(0.5));
    else await renew(machine, loan);
  }
}

async function mount(world: World): Promise<void> {
  while (world.busy) {
    const machine = world.serving;
    const body = { type: 'accounts' };
    const token = machine?.rootTokens[0];
    const reply = await machine?.call('update', 'sys/mounts/accounts', { token, body });
    if (reply?.kind === 'answered' && (reply.status === 204 || reply.status === 400)) return;
    await world.scheduler.sleep(100);
  }
}

async function borrow(world: World, machine: Machine): Promise<void> {
  const reply = await machine.call('read', 'accounts/creds/app', {
    token: machine.rootTokens[0],
    timeoutMs: 40_000,
  });
  if (reply.kind !== 'answered' || !succeeded(reply)) return;
  const { data, lease_id, lease_duration } = reply.body as {
    readonly data: { readonly user: string };
    readonly lease_id: string;
    readonly lease_duration: number;
  };
  world.note('borrower', `has ${data.user} from ${machine.name}`);
  const until = machine.clock.now() + lease_duration * 1000;
  world.loans.push({ user: data.user, lease: lease_id, until, returned: false });
}

async function giveBack(machine: Machine, loan: Loan, sync: boolean): Promise<void> {
  // Whatever the response, the account may be dropped from now on.
  loan.returned = true;
  const body = { lease_id: loan.lease, sync };
  await machine.call('update', 'sys/leases/revoke', {
    token: machine.rootTokens[0],
    body,
    timeoutMs: 40_000,
  });
}

async function renew(machine: Machine, loan: Loan): Promise<void> {
  const body = { lease_id: loan.lease, increment: 120 };
  const token = machine.rootTokens[0];
  // The granted duration counts from before the engine is called.
  const asked = machine.clock.now();
  const reply = await machine.call('update', 'sys/leases/renew', { token, body, timeoutMs: 40_000 });
  if (reply.kind !== 'answered' || !succeeded(reply)) return;
  const { lease_duration } = reply.body as { readonly lease_duration: number };
  loan.until = asked + lease_duration * 1000;
}
