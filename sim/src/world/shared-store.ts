/** The storage that the nodes of a cluster share (PostgreSQL, etcd or a Raft log), and the faults of their connections to it. */
import type { Env } from '@holdfast/core/base/env';
import type { ClusterNodeDeps } from '@holdfast/core/cluster/election/cluster-node';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { SimDisk } from './disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';

export type Opening = {
  readonly node: string;
  /** The ID of this start of the node. */
  readonly id: string;
  readonly process: Process;
  readonly env: Env;
  readonly lost: (reason: string) => void;
};

export type Opened = Pick<ClusterNodeDeps, 'storage' | 'leaser' | 'consensus'>;

export abstract class SharedStore {
  readonly disk: SimDisk;
  protected readonly scheduler: Scheduler;
  protected readonly random: Random;
  /** Nodes that do not reach it. */
  readonly cut: Set<string> = new Set();
  /** Pairs of nodes that do not reach each other, as `a1 a2`. */
  readonly apart: Set<string> = new Set();
  readonly #stuck: { readonly node: string; readonly go: () => void }[] = [];
  /** The offset of its clock from the true time, in ms. */
  clockMs = 0;
  up = true;
  readOnly = false;
  /** The mean one-way latency between a node and the database, in ms. */
  latencyMs = 0.3;
  /** Sessions of an earlier start are dead, and those of a node whose connections broke. */
  start = 1;
  readonly #breaks = new Map<string, number>();

  constructor(disk: SimDisk, scheduler: Scheduler, random: Random) {
    this.disk = disk;
    this.scheduler = scheduler;
    this.random = random;
  }

  /** The real storage, and a leaser, for one start of a node. */
  abstract open(opening: Opening): Promise<Opened>;

  abstract holder(): NodeInfo | undefined;

  /** Whether it takes writes. */
  get serves(): boolean {
    return this.up && !this.readOnly;
  }

  /** Restarts the store: ends every session, and is back after `ms`. A commit in progress may or may not take effect. */
  async restart(ms: number): Promise<void> {
    this.up = false;
    this.start += 1;
    await this.scheduler.sleep(ms);
    this.up = true;
  }

  /** Every connection of `node` breaks, perhaps in the middle of a statement. */
  reset(node: string): void {
    this.#breaks.set(node, (this.#breaks.get(node) ?? 0) + 1);
  }

  died(node: string): void {
    this.reset(node);
  }

  areApart(one: string, other: string): boolean {
    return this.apart.has(`${one} ${other}`) || this.apart.has(`${other} ${one}`);
  }

  session(node: string): string {
    return `${this.start}/${this.#breaks.get(node) ?? 0}`;
  }

  /** Reconnects `node`. Messages that were in transit arrive late. */
  join(node: string): void {
    this.cut.delete(node);
    for (const stuck of this.#stuck.splice(0)) {
      if (stuck.node === node) stuck.go();
      else this.#stuck.push(stuck);
    }
  }

  /** Whether a statement still arrives after its sender has timed out. */
  arrivesAfterTimeout(): boolean {
    return this.random.chance(0.5);
  }

  calm(): void {
    for (const node of [...this.cut]) this.join(node);
    this.apart.clear();
    this.readOnly = false;
    this.latencyMs = 0.3;
  }

  /** Runs `go` after the one-way latency, or when `node` and the database reach each other again. */
  travel(node: string, go: () => void): void {
    this.scheduler.after(this.latencyMs * this.random.between(0.5, 1.5), () => {
      if (this.cut.has(node)) this.#stuck.push({ node, go });
      else go();
    });
  }
}
