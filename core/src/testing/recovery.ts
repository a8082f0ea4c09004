/** Sites in memory that load snapshots of themselves, and recover from them. */

import assert from 'node:assert/strict';
import type { Recovery } from '@holdfast/api/recovery';
import type { BackupEdge } from '../backup/deps.ts';
import { text } from '../base/bytes.ts';
import { memoryFile } from '../convert/source/testing/vault.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { fileOf, snapshotOf } from '../replication/testing/snapshot.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { NO_BACKUP_EDGE } from './backup-edge.ts';
import { Regions } from './regions.ts';
import type { Answer, Site } from './sites.ts';
import { openStore } from './stores.ts';
import { tokenWith } from './tokens.ts';

const RECOVER = 'sys/recovery/recover';

/** The options of a recovery that undoes all that it can. */
export const UNDO_ALL: Json = { missing_only: false, revive_credentials: true };

export class RecoveryWorld extends Regions {
  override backupEdge: BackupEdge = {
    ...NO_BACKUP_EDGE,
    scratchFile: memoryFile,
    scratch: async () => ({
      engine: await openStore('rows', this.env, new VolumeDisk()),
      discard: async () => undefined,
    }),
  };

  /** Creates the fixture with one site, which has the engines and auth methods of `mounts`, by path. */
  static async with(mounts: Readonly<Record<string, string>>, world = new RecoveryWorld()) {
    const a = await world.add('a');
    for (const [path, type] of Object.entries(mounts))
      await a.write(path.startsWith('auth/') ? `sys/${path}` : `sys/mounts/${path}`, { type });
    return { world, a };
  }

  /** Takes a snapshot and loads it. `on` loads the same file on another site, or after a restart. */
  async snapshot(site: Site) {
    const file = fileOf(await this.settle(snapshotOf(site.vault.core)));
    const on = async (other: Site) => {
      const { loaded } = other.vault.core.backups;
      for (const { snapshot_id } of loaded.list()) await loaded.unload(snapshot_id, true);
      const { snapshot_id } = await this.settle(loaded.upload(file, 0));
      await this.env.clock.advance(10);
      return new Loaded(this, other, snapshot_id);
    };
    return Object.assign(await on(site), { on });
  }

  /** Deletes, and lets the purge run. */
  async remove(site: Site, ...paths: string[]): Promise<void> {
    for (const path of paths) assert.ok((await this.settle(site.send('delete', path))).status < 300, path);
    await this.env.clock.advance(2500);
  }

  /** A token of `namespace` with these capabilities by path, and all of sys/recovery. A constraint follows a semicolon. */
  async token(site: Site, rules: Readonly<Record<string, string>>, namespace = ''): Promise<string> {
    const policy = Object.entries({ 'sys/recovery/*': 'read update', ...rules })
      .map(([path, granted]) => {
        const [capabilities = '', constraint = ''] = granted.split(';');
        return `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))}\n${constraint} }`;
      })
      .join('\n');
    const name = `p${site.vault.core.barrier.ledger.head().index}`;
    return tokenWith(site, name, policy, {}, namespace);
  }
}

export class Loaded {
  readonly id: string;
  readonly #world: RecoveryWorld;
  readonly #site: Site;
  readonly #token: string | undefined;
  readonly #namespace: string;

  constructor(world: RecoveryWorld, site: Site, id: string, token?: string, namespace = '') {
    this.id = id;
    this.#world = world;
    this.#site = site;
    this.#token = token;
    this.#namespace = namespace;
  }

  as(token: string, namespace = ''): Loaded {
    return new Loaded(this.#world, this.#site, this.id, token, namespace);
  }

  /** One request. Rejects with the status and the errors. */
  async send(body: Json): Promise<Required<Recovery>> {
    const sent = this.#site.send(
      'update',
      this.#namespace + RECOVER,
      { snapshot_id: this.id, ...body },
      this.#token,
    );
    return (await this.#must(sent)).at('data') as Required<Recovery>;
  }

  /** A dry run, then the recovery. */
  async recover(
    path: string,
    to = '',
    more: Json = {},
  ): Promise<Required<Recovery> & { readonly dry: Required<Recovery> }> {
    const dry = await this.send({ path, to, ...more, dry_run: true });
    const done = await this.send({ path, to, ...more, plan_id: dry.id });
    assert.equal(done.state, 'done');
    return { ...done, dry };
  }

  /** Recovers one API path, as `vault recover` does. */
  atPath(path: string, source = ''): Promise<Answer> {
    const headers = { 'x-vault-recover-snapshot-id': this.id, 'x-vault-recover-source-path': source };
    return this.#must(this.#site.send('update', this.#namespace + path, {}, this.#token, undefined, headers));
  }

  /** Reads with `read_snapshot_id`, optionally through another site. */
  async read(path: string, site = this.#site): Promise<{ readonly status: number; readonly data?: Json }> {
    const request = testRequest({
      operation: 'read',
      path: this.#namespace + path,
      token: this.#token ?? site.keys.root,
      query: { read_snapshot_id: [this.id] },
    });
    const { status, body } = await this.#world.settle(site.vault.handle(request));
    return { status, data: JSON.parse(text(body)).data };
  }

  /** Returns the changes of all pages, sorted. */
  async changes(prefix = ''): Promise<string[]> {
    const rows: string[] = [];
    let cursor = '';
    do {
      const query = { snapshot_id: this.id, prefix, cursor, limit: 3 };
      const page = await this.#must(
        this.#site.send('read', `${this.#namespace}sys/recovery/changes`, query, this.#token),
      );
      rows.push(...page.rows('data.changes', 'path', 'change'));
      cursor = page.text('data.next');
    } while (cursor !== '');
    return rows.sort();
  }

  async #must(sent: Promise<Answer>): Promise<Answer> {
    const answer = await this.#world.settle(sent);
    if (answer.status >= 300) throw new Error(`${answer.status} ${answer.text('errors')}`);
    return answer;
  }
}

/** Drops the WAL as retention does, so that a snapshot is older than the WAL. */
export function dropWal({ vault }: Site): Promise<void> {
  const { ledger } = vault.core.barrier;
  return ledger.truncateBefore(ledger.head().index);
}
