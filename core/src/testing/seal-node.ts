/** A single node with the embedded store that can be restarted with other seals, driven through its API. */
import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import { text } from '../base/bytes.ts';
import { Fault } from '../base/refusal.ts';
import { type TestEnv, testEnv, untilIdle } from '../base/testing/env.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { createVault, type NodeVault } from '../node/vault.ts';
import type { Core } from '../requests/kernel/core.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../storage/ledger/folder/testing/store.ts';
import { openLedger } from '../storage/ledger/open.ts';
import type { KeyWrapper, SealSettings } from '../storage/seal/key-wrapper.ts';
import { sealsOf, TestKeyService } from '../storage/seal/testing/key-service.ts';
import { configOf, NO_EDGES } from './stage.ts';

export type Answer = { readonly status: number; readonly json: Json; readonly errors: string };

const STEP_MS = 1000;

export class SealedSite {
  readonly env: TestEnv = testEnv();
  /** The configured seals. Assigning them simulates a reload. */
  seals: SealSettings = sealsOf();
  keys: readonly string[] = [];
  token = '';
  /** While true, the disk takes no commit. With 'after-write' it stores the commit, and reports a failure. */
  diskFails: boolean | 'after-write' = false;
  #disk = new VolumeDisk();
  #vault: NodeVault | undefined;

  get core(): Core {
    assert.ok(this.#vault);
    return this.#vault.core;
  }

  get node(): NodeVault['node'] {
    assert.ok(this.#vault);
    return this.#vault.node;
  }

  /** The disk of the running node, or of the next start. */
  get disk(): VolumeDisk {
    return this.#disk;
  }

  /** Starts the node, or restarts it. */
  async start(...wrappers: readonly KeyWrapper[]): Promise<void> {
    await this.close();
    const { env } = this;
    this.#disk = this.#disk.crashed();
    const engine = await openFolderEngine(this.#disk, env);
    const commit = engine.commit.bind(engine);
    engine.commit = async (...asked) => {
      if (!this.diskFails) return commit(...asked);
      if (this.diskFails === 'after-write') await commit(...asked);
      throw new Fault('the disk is full');
    };

    this.seals = sealsOf(...wrappers);
    this.#vault = await createVault({
      ...NO_EDGES,
      env,
      ledger: await openLedger(engine, await engine.acquire(), env),
      config: { ...configOf('a'), unauthenticatedAccess: ['generate-root', 'rekey'] },
      seals: () => this.seals,
    });
    await this.pass(0);
  }

  async close(): Promise<void> {
    await this.#vault?.close();
    await this.#vault?.core.barrier.ledger.close();
  }

  /** Starts and initializes with three shares and a threshold of two, and stores a policy. */
  async begin(wrapper?: KeyWrapper, more: Json = {}): Promise<void> {
    await this.start(...(wrapper ? [wrapper] : []));
    const kind = wrapper ? 'recovery' : 'secret';
    const { json, errors } = await this.write('sys/init', {
      [`${kind}_shares`]: 3,
      [`${kind}_threshold`]: 2,
      ...more,
    });
    assert.equal(errors, '');
    this.keys = json[wrapper ? 'recovery_keys' : 'keys'] as readonly string[];
    this.token = String(json['root_token']);
    if (wrapper === undefined) await this.unseal();
    await this.write('sys/policy/kept', { policy: 'path "kept" { capabilities = ["read"] }' });
    await this.pass(0);
  }

  /** Submits a threshold of the keys at `path`. Returns the last response, or the first refusal. */
  async submit(path: string, more: Json = {}, keys = this.keys): Promise<Answer> {
    const first = await this.write(path, { key: keys[0], ...more });
    return first.status === 200 ? this.write(path, { key: keys[1], ...more }) : first;
  }

  unseal(more: Json = {}): Promise<Answer> {
    return this.submit('sys/unseal', more);
  }

  /** Whether the node serves what `begin` stored. */
  async serves(): Promise<boolean> {
    return (await this.send('read', 'sys/policy/kept')).status === 200;
  }

  /** Returns the given fields of a response. */
  async read(path: string, ...fields: readonly string[]): Promise<readonly unknown[]> {
    const { json } = await this.send('read', path);
    return fields.map((field) => json[field]);
  }

  status(...fields: readonly string[]): Promise<readonly unknown[]> {
    return this.read('sys/seal-status', ...fields);
  }

  write(path: string, body: Json = {}): Promise<Answer> {
    return this.send('update', path, body);
  }

  async send(operation: OperationName, path: string, body: Json = {}): Promise<Answer> {
    assert.ok(this.#vault);
    const request = testRequest({
      id: `request ${path}`,
      operation,
      path,
      body,
      token: this.token || undefined,
    });
    const answer = await this.#vault.handle(request);
    const json: Json = answer.body.length === 0 ? {} : JSON.parse(text(answer.body));
    return { status: answer.status, json, errors: [json['errors'] ?? []].flat().join('\n') };
  }

  /** Moves the clock, and lets the background work run. */
  async pass(ms: number): Promise<void> {
    for (let left = ms; ; left -= STEP_MS) {
      for (let n = 0; n < 5; n++) await untilIdle();
      if (left <= 0) return;
      await this.env.clock.advance(Math.min(left, STEP_MS));
    }
  }

  logged(fragment: string): number {
    return this.env.log.lines.filter((line) => JSON.stringify(line).includes(fragment)).length;
  }
}

/** A site that is initialized under an auto seal, and its key service. */
export async function autoSealedSite(init = {}) {
  const site = new SealedSite();
  const kms = new TestKeyService(site.env);
  await site.begin(kms.wrapper(), init);
  return { site, kms };
}
