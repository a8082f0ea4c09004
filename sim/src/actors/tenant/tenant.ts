/**
 * A client that uses the common features: secret versions, token trees, use counts, wrapping, passwords, policies and mounts. No
 * other client uses its names, so the expected responses are known exactly.
 */
import type { Machine } from '../../world/machine.ts';
import type { Random } from '../../world/random.ts';
import type { World } from '../../world/world.ts';
import { Mounts, Passwords, Policies } from './access.ts';
import { type CallResult, perform, type TenantCall } from './book.ts';
import { shortLife, Tokens, Wrappings } from './tokens.ts';
import { Secrets } from './versions.ts';

export class Tenant {
  readonly world: World;
  readonly random: Random;
  readonly #number: number;
  machine: Machine;
  /** Set when a call's outcome is unknown. The tenant then abandons its state and restarts under another name. */
  doubtful = false;
  #life = 0;

  constructor(world: World, number: number) {
    this.world = world;
    this.#number = number;
    this.random = world.random(`tenant/${number}`);
    this.machine = world.machine('a');
  }

  get name(): string {
    return `t${this.#number}g${this.#life}`;
  }

  get rootToken(): string | undefined {
    return this.machine.rootTokens[0];
  }

  beginAnew(): void {
    this.doubtful = false;
    this.#life += 1;
  }

  clocksDiffer(): boolean {
    const { skewMs, faults } = this.world.scenario;
    return skewMs > 0 || faults['clock-jump'] !== undefined || faults['clock-freeze'] !== undefined;
  }

  async do(act: TenantCall): Promise<CallResult> {
    const done = await perform(this.world, this.machine, act);
    if (done.doubtful) this.doubtful = true;
    return done;
  }
}

export async function runTenant(world: World, number: number): Promise<void> {
  const tenant = new Tenant(world, number);
  const { random } = tenant;
  const fresh = () => ({
    secrets: new Secrets(),
    tokens: new Tokens(),
    wrappings: new Wrappings(),
    passwords: new Passwords(),
    policies: new Policies(),
    mounts: new Mounts(),
  });
  let own = fresh();
  while (world.busy) {
    await world.scheduler.sleep(random.exponential(world.scenario.thinkMs));
    if (!world.busy) return;
    tenant.machine = chooseMachine(world, random);
    switch (
      random.pick([
        'secrets',
        'secrets',
        'secrets',
        'tokens',
        'tokens',
        'tokens',
        'wrap',
        'login',
        'policy',
        'mount',
        'short',
      ])
    ) {
      case 'secrets':
        if (random.chance(0.25)) await own.secrets.common(tenant);
        else await own.secrets.act(tenant);
        break;
      case 'tokens':
        await own.tokens.act(tenant);
        break;
      case 'wrap':
        await own.wrappings.act(tenant);
        break;
      case 'login':
        await own.passwords.act(tenant, own.tokens);
        break;
      case 'policy':
        await own.policies.act(tenant);
        break;
      case 'mount':
        await own.mounts.act(tenant);
        break;
      default:
        if (random.chance(0.4)) void shortLife(tenant);
    }
    if (tenant.doubtful) {
      tenant.beginAnew();
      own = fresh();
    }
  }
}

/** Usually picks the machine that serves, and occasionally another one. */
function chooseMachine(world: World, random: Random): Machine {
  const serving = world.machines.filter((machine) => machine.vault?.core.nodeState() === 'active');
  return serving.length > 0 && !random.chance(0.04) ? random.pick(serving) : random.pick(world.machines);
}
