/** A simulated world: the clusters of one DR replication set, the ground truth of what happened to them, and their checkers. */
import type { Json, Request } from '@holdfast/core/model/logical/request';
import { ALPN_DR } from '@holdfast/core/replication/dr/protocol/frames';
import { PERFORMANCE_ALPN } from '@holdfast/core/replication/link/network';
import type { Loan } from '../actors/borrower.ts';
import type { Checker, Invariant } from '../checkers/checker.ts';
import { transmissionReader } from '../checkers/frames.ts';
import { describeReply, type Reply, succeeded } from './api.ts';
import { BackupDirectory, type FileAccess } from './backup-directory.ts';
import { SimDisk } from './disk.ts';
import type { Environment, Violation } from './environment.ts';
import { FailoverBook } from './failover-book.ts';
import { FolderDisk } from './folder-disk.ts';
import { type Commit, type Fact, History, type LedgerState } from './history.ts';
import { HookReceiver } from './hook-receiver.ts';
import { type Image, imageOf } from './image.ts';
import { Machine, type MachineOptions } from './machine.ts';
import { certificateName, type NetworkWatch, type SimNetwork } from './network.ts';
import { Operations } from './operations.ts';
import { type AccountCommand, AccountServer } from './outside.ts';
import { PasswordService } from './password-service.ts';
import { LogDisk } from './raft/log-disk.ts';
import type { Random } from './random.ts';
import type { Scenario } from './scenario.ts';
import type { Scheduler } from './scheduler.ts';
import { SimSeal } from './seal.ts';
import type { SeveralNodes } from './several-nodes.ts';
import { SimWitness } from './witness.ts';

const STACK_FRAMES = /(?:\n +at [^\n]*)+/g;

/** A command that an operator has sent. */
export type Command = {
  readonly kind: string;
  readonly machine: Machine;
  /** Which start of the machine's process got it. */
  readonly start: number;
  readonly begun: number;
  readonly body: Json;
  ended: number | undefined;
  reply: Reply | undefined;
  /** The machine's ledger state when the command was sent, and when it responded. */
  readonly before: LedgerState | undefined;
  answered: LedgerState | undefined;
  /** A success response has left the process, whether or not the operator received it. */
  acknowledged: boolean;
};

/** A call that reads or writes one secret, usually with check-and-set on version `cas`. */
export type RegisterCall = {
  readonly invoked: number;
  readonly value: string | undefined;
  readonly cas: number | undefined;
};

/** An acknowledged change that has ended a credential, and a request that tries the credential. */
export type Revocation = {
  readonly what: string;
  readonly fact: Fact;
  readonly worksOn: (machine: Machine) => Promise<boolean>;
};

export class World {
  readonly environment: Environment;
  readonly scenario: Scenario;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly history: History;
  readonly machines: Machine[] = [];
  readonly operations: Operations;
  readonly commands: Command[] = [];
  readonly violations: readonly Violation[];
  readonly injected: ReadonlyMap<string, number>;
  /** For each secondary: its primary, and its ID there. */
  readonly links: Map<string, { readonly primary: Machine; readonly id: string; readonly since: number }> =
    new Map();
  readonly rolledBack: Set<string>;
  /** Machines whose disks have bit rot. */
  readonly damaged: Set<string> = new Set();
  /** Machines whose disks have the format of a future release. */
  readonly fromTheFuture: Set<string> = new Set();
  /** Activation tokens that have been used. */
  readonly spentTokens: string[] = [];
  /** The operation token that each machine knows, and those that it knew before. */
  readonly operationTokens: Map<string, { current: string | undefined; readonly old: string[] }> = new Map();
  /** What all tenants wrote to one secret of theirs, with the version that each got. */
  readonly common: { readonly fact: Fact; readonly version: number; readonly value: string }[] = [];
  /** Check-and-set calls on one secret, by request ID. */
  readonly register: Map<string, RegisterCall> = new Map();
  /** The external service in which engines create accounts, and the accounts that a client has leased. */
  readonly accounts: AccountServer;
  readonly loans: Loan[] = [];
  readonly passwords: PasswordService;
  /** The revocations of passwords, secret IDs and group memberships. Those of tokens are `operations`. */
  readonly revocations: Revocation[] = [];
  /** Machines that were restored for practice, and have not replaced their original. */
  readonly copies: Set<string> = new Set();
  /** Machines whose data was replaced as a whole. */
  readonly switches: Set<string> = new Set();
  /** Machines whose cluster has an audit device. */
  readonly audited: Set<string> = new Set();
  /** Callbacks that run when the response to a request leaves its process, by request ID. */
  readonly answers: Map<string, (reply: Reply) => void> = new Map();
  /** Nodes reach these two only in a scenario with `witness`. */
  readonly witness: SimWitness;
  readonly receiver: HookReceiver;
  readonly failovers: FailoverBook = new FailoverBook(this);
  readonly #names: readonly string[];
  readonly #streams: string;
  readonly #checkers: Checker[] = [];
  /** The checkers that also run at the end of a phase. */
  readonly #judges: Checker[] = [];

  /** `names` are those of its clusters. `streams` prefixes its random streams, where an environment has several worlds. */
  constructor(environment: Environment, names: readonly string[], streams = '') {
    this.environment = environment;
    this.scenario = environment.scenario;
    this.scheduler = environment.scheduler;
    this.network = environment.network;
    this.violations = environment.violations;
    this.injected = environment.injected;
    this.rolledBack = environment.rolledBack;
    this.#names = names;
    this.#streams = streams;
    this.operations = new Operations(this);
    this.witness = new SimWitness(environment, this.random('witness'));
    this.receiver = new HookReceiver(this.random('hooks'), (call) => {
      this.note(
        call.site,
        `hook ${call.event.type} of epoch ${call.event.epoch}${call.isTaken ? '' : ' is lost'}`,
      );
      this.#each((checker) => checker.hooked?.(call));
    });
    if (this.scenario.witness) this.observe(this.failovers);
    const ordered = (order: AccountCommand) => {
      this.note('accounts', `${order.verb} ${order.user} for ${order.from}`);
      this.#each((checker) => checker.ordered?.(order));
    };
    this.accounts = new AccountServer(this.scheduler, this.random('accounts'), ordered);
    this.passwords = new PasswordService(this.random('passwords'), (user, from) =>
      ordered({ verb: 'rotate', user, from, time: this.now }),
    );
    this.history = new History(
      {
        committed: (commit) => this.#committed(commit),
        erased: (disk, key) => {
          this.#each((checker) => checker.erased?.(this.machine(disk.name), key));
        },
        switched: (disk, from, to) => {
          this.note(disk.name, `now on generation ${to.generation} at ${to.head.index}`);
          this.#each((checker) => checker.switched?.(this.machine(disk.name), from, to));
        },
      },
      () => this.scheduler.now,
    );
  }

  random(stream: string): Random {
    return this.environment.random(this.#streams + stream);
  }

  get now(): number {
    return this.scheduler.now;
  }

  get phase(): Environment['phase'] {
    return this.environment.phase;
  }

  get busy(): boolean {
    return this.environment.busy;
  }

  note(who: string, what: string): void {
    this.environment.note(who, what);
  }

  /** The clusters of several nodes. */
  get several(): readonly SeveralNodes[] {
    return this.machines.filter((machine): machine is SeveralNodes => 'database' in machine);
  }

  /** The first cluster that has an active node. */
  get serving(): Machine | undefined {
    return this.machines.find((machine) => machine.vault?.core.nodeState() === 'active');
  }

  machine(name: string): Machine {
    const found = this.machines.find((machine) => machine.name === name);
    if (found === undefined) throw new Error(`there is no machine ${name}`);
    return found;
  }

  watch(invariants: readonly Pick<Invariant, 'watch'>[]): void {
    for (const { watch } of invariants) {
      const checker = watch(this);
      this.#judges.push(checker);
      this.observe(checker);
    }
  }

  /** Shows `checker` every event, but not the end of a phase. */
  observe(checker: Checker): void {
    this.#checkers.push(checker);
  }

  /** Records a violated invariant, which ends the world. */
  violate(invariant: string, text: string): void {
    this.environment.violate(invariant, text);
  }

  /** Creates and starts the machines, each with a freshly initialised cluster. */
  async build(): Promise<void> {
    const { scenario } = this;
    const directory = new BackupDirectory();
    for (const name of this.#names) {
      const image = await this.imageOf(name);
      const random = this.random(`machine/${name}`);
      const Disk = scenario.store === 'raft' ? LogDisk : scenario.folders ? FolderDisk : SimDisk;
      const disk = new Disk(name, random, {
        committed: (at, writes) => this.history.committed(at, writes),
        replaced: (at) => {
          this.history.scan(at);
          this.failovers.forgetLost();
        },
        broke: (at, text) => this.violate('R1', `${at.name}: ${text}`),
        failed: (at, process, why) => {
          this.note(at.name, `disk: ${why}`);
          // Exit as the server does: only a restart can tell what is on the disk.
          process.after(5, () => {
            if (this.machine(at.name).process === process) this.machine(at.name).crash(false);
          });
        },
      });
      disk.rows = image.rows.clone();
      disk.fence = image.fence;
      disk.knobs.commitMs = scenario.commitMs;
      disk.knobs.readDelayChance = scenario.readDelayChance;
      const options: MachineOptions = {
        name,
        seed: scenario.seed,
        scheduler: this.scheduler,
        network: this.network,
        disk,
        skewMs: Math.round(random.between(-scenario.skewMs, scenario.skewMs)),
        realCrypto: scenario.realCrypto,
        logRetainedBytesMax: scenario.logRetainedBytesMax,
        safety: scenario.safety,
        seal: scenario.seals && new SimSeal(this.random(`seal/${name}`)),
        workers: scenario.workers && { ...scenario.workers, mayDie: () => this.#killsWorker(name) },
        witness: scenario.witness && this.witness,
        receiver: scenario.witness && this.receiver,
        backupEdge: scenario.backups && directory.edge((access) => this.#accessed(name, access)),
        peer: (other) => this.environment.machines.find((each) => each.name === other),
        outside: (process) => ({
          ...this.accounts.seenFrom(process),
          ...(scenario.rotates && { plugins: this.passwords.pluginsOf(process) }),
        }),
        watch: {
          log: (at, level, subsystem, message, fields) => this.#log(at, level, subsystem, message, fields),
          sealed: (at, key, nonce, aad, plaintext) => {
            for (const checker of this.#checkers) checker.sealed?.(at, key, nonce, aad, plaintext);
          },
          answered: (at, request, reply, node) => {
            if (node === 'standby') this.#each((checker) => checker.answeredByStandby?.(at, request, reply));
            this.#answered(at, request, reply);
          },
          booted: (at, problem) => {
            this.note(at.name, problem === undefined ? `start ${at.starts} is up` : `no start: ${problem}`);
            this.#each((checker) => checker.booted?.(at, problem));
          },
          failed: (error) => this.#showStacks(error instanceof Error ? (error.stack ?? '') : ''),
          audited: (at, line) => {
            for (const checker of this.#checkers) checker.audited?.(at, line);
          },
        },
      };
      const machine = await this.#cluster(options);
      machine.unsealKeys = [image.unsealKey];
      machine.rootTokens = [image.rootToken];
      this.machines.push(machine);
      this.environment.add(machine, this.#networkWatch());
      if (scenario.audit) this.audited.add(name);
      this.history.scan(disk);
    }
  }

  /** The freshly initialized cluster of a machine. After `build` it is cached, so that no virtual time passes while it is made. */
  imageOf(name: string): Promise<Image> {
    const { realCrypto, audit, tenants = 0, namespace = '', pagedMounts = false } = this.scenario;
    return imageOf(name, { realCrypto, audit, tenants: tenants > 0, namespace, pagedMounts });
  }

  #accessed(name: string, access: FileAccess): void {
    this.note(name, `${access.action}s ${access.name}`);
    this.#each((checker) => checker.accessed?.(this.machine(name), access));
  }

  #killsWorker(name: string): boolean {
    if (!this.busy) return false;
    this.note('fault', `a request worker of ${name} dies`);
    this.count('worker-death');
    return true;
  }

  /** Creates a cluster. A database driver is slow to load, so it is imported only by the worlds that need it. */
  async #cluster(options: MachineOptions): Promise<Machine> {
    const { nodes = 1, store, ledgersOnly } = this.scenario;
    if (nodes === 1) return new Machine(options);
    const Nodes = ledgersOnly
      ? (await import('./raft/bare-nodes.ts')).BareNodes
      : (await import('./several-nodes.ts')).SeveralNodes;
    const cluster = new Nodes(options, nodes, this.random(`nodes/${options.name}`), this.scenario);
    if (store === 'raft') await cluster.raft.found(cluster.names);
    return cluster;
  }

  /** Sends the command `kind` to `machine` and records it. */
  async command(
    kind: string,
    machine: Machine,
    path: string,
    body: Json = {},
    token: string | undefined = machine.rootTokens[0],
  ): Promise<Command> {
    const command: Command = {
      kind,
      machine,
      start: machine.starts,
      begun: this.now,
      body,
      ended: undefined,
      reply: undefined,
      before: this.history.standing(machine.name),
      answered: undefined,
      acknowledged: false,
    };
    this.commands.push(command);
    this.note('operator', `${kind} ${machine.name}`);
    let asked: Request | undefined;
    const reply = await machine.call('update', path, {
      token,
      body,
      timeoutMs: 20_000,
      asked: (request) => {
        asked = request;
        this.#underway.set(request.id, command);
      },
    });
    if (asked !== undefined && reply.kind !== 'lost') this.#underway.delete(asked.id);
    command.ended = this.now;
    command.reply = reply;
    command.answered ??= this.history.standing(machine.name);
    this.note('operator', `${kind} ${machine.name}: ${describeReply(reply)}`);
    this.#each((checker) => checker.commanded?.(command));
    return command;
  }

  /** Records a command that reaches `machine` other than through its API. The caller marks when it ends. */
  recordCommand(kind: string, machine: Machine): Command {
    const before = this.history.standing(machine.name);
    const command: Command = {
      kind,
      machine,
      start: machine.starts,
      begun: this.now,
      body: {},
      ended: undefined,
      reply: undefined,
      before,
      answered: undefined,
      acknowledged: false,
    };
    this.commands.push(command);
    this.note('operator', `${kind} ${machine.name}`);
    return command;
  }

  /** Records that `machine` was replaced by a new one with its own disk. */
  renewed(machine: Machine): void {
    this.links.delete(machine.name);
    this.operationTokens.delete(machine.name);
    for (let at = this.commands.length - 1; at >= 0; at--) {
      if (this.commands[at]?.machine === machine) this.commands.splice(at, 1);
    }
    this.#each((checker) => checker.renewed?.(machine));
  }

  /** Whether a machine was at `hash` when its operator forced a mixture of two states to be accepted as the data. */
  forcedAt(machine: string, hash: string): boolean {
    if (this.damaged.size === 0) return false;
    return this.commands.some(
      ({ kind, body, machine: { name } }) =>
        kind === 'promote' && body['force'] === true && name === machine && this.history.records.has(hash),
    );
  }

  /**
   * Whether any operator has forced a mixture of two states to be accepted as the data, which only damage can cause (R57). The
   * WAL then does not describe it.
   */
  mixed(): boolean {
    if (this.damaged.size === 0) return false;
    return this.commands.some(
      ({ kind, body, before }) => kind === 'promote' && body['force'] === true && before?.repairing === true,
    );
  }

  /** Returns the commands that the current process of `machine` has executed, or may still be executing. */
  possible(machine: Machine, kinds: readonly string[]): readonly Command[] {
    return this.commands.filter(
      (command) =>
        command.machine === machine && kinds.includes(command.kind) && command.reply?.kind !== 'refused',
    );
  }

  /** Whether a command to `machine` that may change its role is under way or was within the last `ms`. */
  changesRole(machine: Machine, ms: number): boolean {
    return this.commands.some(
      (command) => command.machine === machine && (command.ended ?? this.now) + ms >= this.now,
    );
  }

  /** Runs the checks of the end of a phase. */
  async endPhase(): Promise<void> {
    for (const { disk } of this.machines) await disk.compare();
    for (const checker of this.#judges) {
      if (this.violations.length > 0) return;
      await checker.phaseEnded?.(this.phase);
    }
  }

  count(what: string): void {
    this.environment.count(what);
  }

  readonly #underway = new Map<string, Command>();

  /** The two protocols number their frames alike, so each has its own hooks. */
  #networkWatch(): NetworkWatch {
    const [readSent, readDelivered] = [transmissionReader(), transmissionReader()];
    return {
      sent: (route, bytes) => {
        const { from, to, id, alpn } = route;
        if (alpn === ALPN_DR) return this.#each((checker) => checker.sent?.(from, to, id, bytes));
        const transmission = readSent(route, bytes);
        if (transmission !== undefined) this.#each((checker) => checker.performanceSent?.(transmission));
      },
      delivered: (route, bytes) => {
        const { from, to, id, alpn } = route;
        const transmission = alpn === PERFORMANCE_ALPN ? readDelivered(route, bytes) : undefined;
        const kind = transmission?.frame.kind ?? bytes[0];
        this.note(to, `frame ${kind} of ${bytes.length} bytes from ${from} on #${id}`);
        if (alpn === ALPN_DR) this.#each((checker) => checker.delivered?.(from, to, id, bytes));
        if (transmission !== undefined) this.#each((checker) => checker.performanceDelivered?.(transmission));
      },
      opened: ({ from, to, id, alpn }, certificate) => {
        this.note(to, `accepts #${id} from ${from}`);
        if (alpn === ALPN_DR)
          this.#each((checker) => checker.opened?.(from, to, id, certificateName(certificate)));
      },
      closed: ({ from, to, id, alpn }) => {
        if (alpn === ALPN_DR) this.#each((checker) => checker.closed?.(from, to, id));
      },
    };
  }

  #committed(commit: Commit): void {
    const { after, records, disk, generation } = commit;
    const state = after.repairing ? ' repairing' : '';
    const many = records.length > 0 ? ` +${records.length}` : '';
    this.note(
      disk.name,
      `commit g${generation} ${after.head.index}${many} ${after.head.root.slice(0, 8)}${state}`,
    );
    this.#each((checker) => checker.committed?.(commit));
  }

  #answered(machine: Machine, request: Request, reply: Reply): void {
    const command = this.#underway.get(request.id);
    if (command !== undefined) {
      command.answered = this.history.standing(machine.name);
      command.acknowledged = succeeded(reply);
      if (command.acknowledged) this.#each((checker) => checker.acknowledged?.(command, reply));
    }
    this.operations.answered(machine, request, reply);
    if (this.violations.length === 0) this.answers.get(request.id)?.(reply);
    this.#each((checker) => checker.answered?.(machine, request, reply));
  }

  #log(machine: Machine, level: string, subsystem: string, message: string, fields: Json): void {
    if (level !== 'debug' && level !== 'trace') {
      const texts = Object.entries(fields).map(([name, value]) => [name, String(value)] as const);
      const details = texts.map(([name, text]) => `${name}=${text.replace(STACK_FRAMES, '').slice(0, 160)}`);
      this.note(machine.name, `${level} ${subsystem}: ${message} ${details.join(' ').replaceAll('\n', ' ')}`);
      for (const [, text] of texts) this.#showStacks(text);
    }
    for (const checker of this.#checkers) checker.logged?.(machine, level, message, fields);
  }

  #showStacks(text: string): void {
    for (const frames of text.match(STACK_FRAMES) ?? []) this.environment.trace.aside(frames.slice(1));
  }

  #each(tell: (checker: Checker) => void): void {
    if (this.violations.length > 0) return;
    try {
      for (const checker of this.#checkers) tell(checker);
    } catch (error) {
      // The product code that called the checker would mistake an exception for a disk or network fault.
      this.violate('sim', `a checker failed: ${error instanceof Error ? error.stack : error}`);
    }
  }
}
