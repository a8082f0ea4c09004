/** An embedded store without a commit log. Commit n writes n to every part of it, so that a mixed state shows. */
import { assert } from '../../../../base/assert.ts';
import { text, utf8 } from '../../../../base/bytes.ts';
import { createScope } from '../../../../base/scope.ts';
import type { FencingToken, Key, StorageEngine } from '../../../engine/engine.ts';
import { isEmbedded } from '../../../engine/engine.ts';
import type { HeldFiles } from '../../copy/by-files.ts';
import { exportGeneration, importGeneration } from '../../copy/files/member-generation.ts';
import type { LedgerEnv } from '../../env.ts';
import { isIntact } from '../../integrity/sum-check.ts';
import { Generations, pointerTo } from '../../layout/generations.ts';
import type { MemberStore } from '../../member/store.ts';
import { Checkpointer } from '../../merkle/checkpointer.ts';
import type { IndexPages } from '../../pages/index-pages.ts';
import { PagedLayout } from '../../pages/paged-layout.ts';
import { StateMachine } from '../../state-machine.ts';
import { becomeMemberStore, openMemberStore } from '../member-store.ts';

const COUNTED: readonly Key[] = ['shared/count', 'own/count'];

export class CountingStore {
  readonly engine: StorageEngine;
  readonly fence: FencingToken;
  machine: StateMachine<IndexPages>;
  #lastGeneration: number;

  static async open(engine: StorageEngine, env: LedgerEnv): Promise<CountingStore> {
    return new CountingStore(await load(engine, await engine.acquire(), env));
  }

  private constructor(machine: StateMachine<IndexPages>) {
    this.engine = machine.engine;
    this.fence = machine.fence;
    this.machine = machine;
    this.#lastGeneration = machine.content.rows.generation;
  }

  become(): Promise<void> {
    return becomeMemberStore(this.engine, this.fence, this.machine.env);
  }

  store(): Promise<MemberStore> {
    return openMemberStore(this.engine, this.fence, this.machine.env);
  }

  /** Runs `commits` commits, and returns the number of the last one. */
  async count(commits: number, entries = 1): Promise<number> {
    const { machine } = this;
    const { rows, head } = machine.content;
    for (let index = head.index + 1; index <= head.index + commits; index++) {
      await machine.exclusive(() => {
        const [draft, value] = [machine.draft(), utf8(`${index}`)];
        for (const key of COUNTED) draft.write(key, value);
        for (let n = 0; n < entries; n++) draft.write(`local/${index}/${n}`, value);
        for (const row of [rows.applied, rows.logRow(index)]) draft.row(row, value);
        draft.moveTo({ ...head, index });
        return machine.write(draft);
      });
    }
    return machine.content.head.index;
  }

  async sync(): Promise<number> {
    const { rows, head } = this.machine.content;
    await (await this.store()).sync(rows.generation);
    return head.index;
  }

  checkpointIndex(): Promise<void> {
    return new Checkpointer(this.machine).write();
  }

  export(): Promise<HeldFiles> {
    return exportGeneration(this.machine);
  }

  async receive(copy: HeldFiles): Promise<number> {
    const generation = ++this.#lastGeneration;
    const receiving = { progress: () => undefined, signal: createScope().signal };
    await importGeneration(this.machine.index.folders, generation, copy, receiving).finally(() =>
      copy.release(),
    );
    return generation;
  }

  async install(generation: number): Promise<void> {
    const { engine, fence, env, sha256, content, index } = this.machine;
    await engine.commit([pointerTo(generation, sha256)], fence);
    await index.close();
    await engine.folders?.drop(content.rows.generation);
    this.machine = await load(engine, fence, env);
  }

  /** Runs a new store through every operation of a member's store. `durable` receives the commit that a power cut must keep. */
  async exercise(durable: (count: number) => void): Promise<void> {
    durable(await this.count(2));
    await this.become();
    await this.count(4);
    durable(await this.sync());
    await this.count(3);
    await this.checkpointIndex();
    await this.count(9, 32);
    const generation = await this.receive(await this.export());
    const store = await this.store();
    await store.setPrepared({ id: 'swap', sequence: 0, generation });
    await this.install(generation);
    durable(this.machine.content.head.index);
    await store.setPrepared(undefined);
    await this.count(3);
    await this.engine.folders?.of(generation).rotate();
    const last = await this.count(3);
    await this.close();
    durable(last);
  }

  /** The number of the last commit, if the store has exactly that one's state. */
  async verified(): Promise<number> {
    const { rows, head } = this.machine.content;
    const numberAt = async (row: Key) => Number(text((await this.engine.get(row)) ?? utf8('0')));
    for (const row of [rows.applied, ...COUNTED.map((key) => rows.dataRow(key))])
      assert((await numberAt(row)) === head.index, `${row} is of commit ${head.index}`);
    const log = await this.engine.range({
      from: rows.log,
      to: rows.logRow(head.index + 2),
      limit: head.index + 1,
    });
    assert(
      log.length === head.index && log.every(({ value }, at) => text(value) === `${at + 1}`),
      'the WAL is whole',
    );
    assert(await isIntact(this.machine, async () => undefined), 'the entries match the Merkle root');
    return head.index;
  }

  async close(): Promise<void> {
    await this.machine.index.close();
    await this.engine.close();
  }
}

async function load(
  engine: StorageEngine,
  fence: FencingToken,
  env: LedgerEnv,
): Promise<StateMachine<IndexPages>> {
  assert(isEmbedded(engine), 'the store is embedded');
  return new StateMachine(
    engine,
    fence,
    env,
    await new Generations(new PagedLayout(engine), fence, env).open(),
  );
}
