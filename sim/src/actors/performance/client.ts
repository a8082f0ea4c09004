/** A client of one region in a closed loop. It logs in, reads and writes shared secrets, and attempts forbidden requests. */
import type { Json, Request } from '@holdfast/core/model/logical/request';
import { describeReply, type Reply, succeeded } from '../../world/api.ts';
import type { Machine } from '../../world/machine.ts';
import {
  type Intent,
  type PerformanceSet,
  type Region,
  type Right,
  SHARED_MOUNTS,
  type SharedMount,
  type SharedWrite,
} from '../../world/performance-set.ts';
import type { Random } from '../../world/random.ts';
import { CANARY } from '../client.ts';
import { grant, PASSWORD, primaryOf } from './commands.ts';

/** A value that such a client writes. The group is its mount. */
export const SHARED_VALUE: RegExp = new RegExp(`${CANARY}(${SHARED_MOUNTS.join('|')})-\\w+-\\d+`);

const KEYS = 3;
const THINK_MS = 120;

/** The folders that the policies name, each as often as it is written. */
const FOLDERS: readonly (readonly [string, Right])[] = [
  ['always', 'always'],
  ['always', 'always'],
  ['always', 'always'],
  ['granted', 'granted'],
  ['granted', 'granted'],
  ['create', 'create'],
  ['never', 'never'],
  ['parameter', 'never'],
];

export class SharedClient {
  readonly #set: PerformanceSet;
  readonly #region: Region;
  readonly #random: Random;
  #token: string | undefined;
  #written = 0;
  /** A write in doubt may still take effect, so its secret is not written again. */
  #round = 0;

  constructor(set: PerformanceSet, region: Region) {
    this.#set = set;
    this.#region = region;
    this.#random = region.world.random('shared-client');
  }

  async run(): Promise<void> {
    const { world } = this.#region;
    const random = this.#random;
    for (;;) {
      await world.scheduler.sleep(random.exponential(THINK_MS));
      if (!world.busy) return;
      const serving = world.machines.filter(({ vault }) => vault?.core.nodeState() === 'active');
      const machine = random.pick(serving.length > 0 ? serving : world.machines);
      const way = random.float();
      if (this.#token === undefined || way < 0.08) await this.#logIn(machine);
      else if (way < 0.6) await this.#write(machine);
      else if (way < 0.88) await this.#readAny(machine);
      else if (way < 0.93) await this.#delete(machine);
      else if (way < 0.96) await this.#raiseRights(machine);
      else await this.#visit();
    }
  }

  async #logIn(machine: Machine): Promise<void> {
    const path = `auth/userpass/login/${this.#region.name}-${this.#random.pick(['service', 'batch'])}`;
    this.#token = undefined;
    const reply = await this.#call(machine, { kind: 'login' }, 'update', path, { password: PASSWORD });
    if (reply.kind === 'answered' && succeeded(reply))
      this.#token = (reply.body['auth'] as { client_token: string }).client_token;
  }

  async #write(machine: Machine): Promise<void> {
    const [folder, allowed] = this.#random.pick(FOLDERS);
    const primary = primaryOf(this.#set);
    // The policy changes on the primary just before the write, when a secondary still has the old one.
    if (folder === 'granted' && primary !== undefined && this.#random.chance(0.5))
      await grant(this.#set, primary, this.#random.chance(0.5));
    const mount = this.#mount();
    const right = mount === 'eu' && this.#region === this.#set.filtered ? 'never' : allowed;
    const write = this.#writeOf(mount, this.#subject(folder), right);
    const path = `${mount}/${write.subject}`;
    const reply = await this.#change(machine, write, 'update', path, { value: write.value });
    if (succeeded(reply) && folder === 'always')
      await this.#call(machine, { ...write, kind: 'read', follows: write }, 'read', path);
  }

  /** Also the secrets of other regions' clients. */
  async #readAny(machine: Machine): Promise<void> {
    const writes = [...this.#set.writes.values()].filter(({ subject }) => subject.startsWith('always/'));
    if (writes.length === 0) return;
    const { mount, subject } = this.#random.pick(writes.slice(-12));
    await this.#call(
      machine,
      { kind: 'read', mount, subject, follows: undefined },
      'read',
      `${mount}/${subject}`,
    );
  }

  async #delete(machine: Machine): Promise<void> {
    await this.#change(machine, { kind: 'delete' }, 'delete', `${this.#mount()}/${this.#subject('always')}`);
  }

  async #raiseRights(machine: Machine): Promise<void> {
    const write = this.#writeOf('all', 'a policy', 'never');
    const policy = `path "${write.value}" { capabilities = ["sudo"] }`;
    await this.#change(machine, write, 'update', 'sys/policies/acl/raised', { policy });
  }

  /** Presents the token in another region. An orphan batch token is valid there. */
  async #visit(): Promise<void> {
    const region = this.#random.pick(this.#set.regions.filter((other) => other !== this.#region));
    const machine = this.#set.activeIn(region);
    if (machine !== undefined && this.#token?.startsWith('hvs.'))
      await this.#call(machine, { kind: 'foreign-token' }, 'read', 'auth/token/lookup-self');
  }

  #mount(): SharedMount {
    return this.#random.pick(['all', ...SHARED_MOUNTS]);
  }

  #subject(folder: string): string {
    return `${folder}/${this.#region.name}${this.#round}-${this.#random.below(KEYS)}`;
  }

  #writeOf(mount: SharedMount, subject: string, right: Right): SharedWrite {
    const value = `${CANARY}${mount}-${this.#region.name}-${this.#written++}`;
    return { kind: 'write', mount, subject, value, right };
  }

  async #change(
    machine: Machine,
    intent: Intent,
    operation: Request['operation'],
    path: string,
    body?: Json,
  ) {
    const reply = await this.#call(machine, intent, operation, path, body);
    if (reply.kind === 'lost' || (reply.kind === 'answered' && reply.status >= 500)) this.#round += 1;
    return reply;
  }

  async #call(
    machine: Machine,
    intent: Intent,
    operation: Request['operation'],
    path: string,
    body: Json = {},
  ): Promise<Reply> {
    const { environment, calls, writes } = this.#set;
    const call = { ...intent, machine, invoked: environment.now };
    if (call.kind === 'write') writes.set(call.value, call);
    const reply = await machine.call(operation, path, {
      token: this.#token,
      body,
      timeoutMs: 4000,
      asked: ({ id }) => calls.set(id, call),
    });
    const value = call.kind === 'write' ? ` = ${call.value}` : '';
    environment.note('client', `${intent.kind} ${machine.name} ${path}${value}: ${describeReply(reply)}`);
    return reply;
  }
}
