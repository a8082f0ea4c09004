/** The cluster in memory on which histories run: its events, and the repairs of the on-call token. */

import { ON_CALL, ON_CALL_POLICY, ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import { utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import type { Json } from '@holdfast/core/model/logical/request';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { fileOf, type Snapshot, snapshotOf } from '@holdfast/core/replication/testing/snapshot';
import { restore } from '@holdfast/core/testing/performance/steps';
import { RecoveryWorld } from '@holdfast/core/testing/recovery';
import { type Answer, DR, type Site } from '@holdfast/core/testing/sites';
import { BackupDirectory } from '../world/backup-directory.ts';
import { cheapHash } from '../world/cheap-hash.ts';
import { signedBy, simCrypto } from '../world/crypto.ts';
import { Random } from '../world/random.ts';
import { type Call, ENTRY_PATHS } from './backends.ts';
import { type Event, HOME_PREFIX, type Repair, type Target } from './steps.ts';

/** One row of a repair's response, with a path from the root namespace. */
export type Outcome = { readonly path: string; readonly result: string; readonly reason: string };

/** The time that the primary has to apply what a former primary brings along. */
const REVIEW_MS = 3000;

const BACKUP = `${DR}/backup/config/daily`;
const SAFEGUARDS: readonly (readonly [path: string, body: Json])[] = [
  ['sys/audit/file', { type: 'file', options: { file_path: '/audit.log' } }],
  [BACKUP, { storage_type: 'local', path_prefix: '/backups' }],
];

export class Cluster {
  /** The safeguard that the last restore has turned off. */
  turnedOff: string | undefined;
  readonly #world: RecoveryWorld;
  #primary: Site;
  #other: Site | undefined;
  #onCall = '';
  #auditLines = 0;
  #restorePoint: Snapshot | undefined;
  readonly #snapshots = new Map<number, Snapshot>();
  #loaded: string | undefined;

  private constructor(world: RecoveryWorld, primary: Site) {
    this.#world = world;
    this.#primary = primary;
  }

  /** Starts a cluster with the simulation's cheap cryptography, except for the keys of secrets engines. */
  static async start(): Promise<Cluster> {
    const world = new RecoveryWorld();
    const random = new Random(0, 'entropy');
    const bytes = (length: number) => random.bytes(length);
    const crypto = { ...simCrypto({ random: bytes, watch() {}, real: false }), keys: world.env.crypto.keys };
    Object.assign(world.env, { crypto, entropy: { bytes } });
    world.network.signedBy = signedBy;
    world.layouts = ['rows'];
    world.checkWrite = () => undefined;
    const done = async () => undefined;
    world.openAuditDevice = async () => ({
      write: async () => void cluster.#auditLines++,
      reopen: done,
      close: done,
    });
    world.backupEdge = {
      ...world.backupEdge,
      destination: async () => new BackupDirectory().destination(),
      pack: () => Promise.reject(new Fault('a history takes no backups')),
    };
    const site = await world.add('a');
    const cluster = new Cluster(world, site);
    await site.write(`sys/policies/acl/${ON_CALL}`, { policy: ON_CALL_POLICY });
    await site.write(`auth/token/roles/${ON_CALL}`, ON_CALL_ROLE);
    cluster.#onCall = (await site.write(`auth/token/create/${ON_CALL}`)).text('auth.client_token');
    return cluster;
  }

  /** Sends a request to the current primary, by default with the root token. */
  send([operation, target, body = {}]: Call, token = this.#primary.keys.root): Promise<Answer> {
    const [path = '', version] = target.split('?version=');
    const query = version === undefined ? {} : { version: [version] };
    return this.#world.settle(this.#primary.handle(testRequest({ operation, path, body, query, token })));
  }

  wait(ms: number): Promise<void> {
    return this.#world.env.clock.advance(ms);
  }

  async pass(event: Event): Promise<void> {
    const world = this.#world;
    const [primary, other = primary] = [this.#primary, this.#other];
    const snapshot = () => world.settle(snapshotOf(primary.vault.core));
    switch (event.kind) {
      case 'snapshot':
        this.#snapshots.set(event.id, await snapshot());
        break;
      case 'load': {
        const { loaded } = primary.vault.core.backups;
        const file = this.#snapshots.get(event.id);
        if (this.#loaded !== undefined) await world.settle(loaded.unload(this.#loaded, true));
        this.#loaded = file && (await world.settle(loaded.upload(fileOf(file), 0))).snapshot_id;
        break;
      }
      case 'rotate-barrier':
        await world.settle(primary.write('sys/rotate'));
        break;
      case 'diverge':
        if (event.by === 'fail-over') {
          this.#other = await world.add('b');
          await primary.write(`${DR}/primary/enable`);
          await world.enable(primary, this.#other);
          await world.part(primary, this.#other);
        }
        this.#restorePoint = await snapshot();
        break;
      case 'fail-over':
        await world.settle(other.operate('promote'));
        [this.#primary, this.#other] = [other, primary];
        break;
      case 'rejoin':
        await world.rejoin(primary, other);
        await this.wait(REVIEW_MS);
        break;
      case 'drop':
        for (const { id } of await this.strandedSets()) {
          const call: Call = ['delete', `${DR}/${other === primary ? '' : 'secondary/'}stranded/${id}`];
          const request = testRequest({ operation: call[0], path: call[1], token: this.#onCall });
          const answer = await world.settle(other.handle(request));
          if (![204, 400, 404].includes(answer.status))
            throw new Error(`${call[1]}: ${answer.status} ${answer.text('errors')}`);
        }
        break;
      case 'restore':
      case 'restore-again':
        await this.#restore(event.kind === 'restore' && event.revivesCredentials === true);
    }
    await this.wait(10);
  }

  /** Whether the primary takes `token` for a valid one, whatever it may do. */
  async accepts(token: string): Promise<boolean> {
    const answer = await this.send(['read', 'auth/token/lookup-self'], token);
    return (
      answer.status === 200 || (answer.status === 403 && !answer.text('errors').includes('invalid token'))
    );
  }

  /** The stranded sets of the cluster that lost the writes. */
  strandedSets(): Promise<readonly { readonly id: string }[]> {
    return this.#world.settle((this.#other ?? this.#primary).vault.core.replication.strandedSets());
  }

  /** The safeguards are on only around the restore, because they slow down every request. */
  async #restore(revivesCredentials: boolean): Promise<void> {
    const [world, primary] = [this.#world, this.#primary];
    const turnOff = async () => {
      for (const [path] of SAFEGUARDS) await this.send(['delete', path]);
    };
    // A put-back may have turned them on.
    await turnOff();
    for (const [path, body] of SAFEGUARDS) await world.settle(primary.write(path, body));
    if (this.#restorePoint !== undefined)
      await restore(world, primary, this.#restorePoint, false, revivesCredentials);
    await world.settle(primary.write('sys/unseal', { key: primary.keys.unseal }));
    const lines = this.#auditLines;
    const hasBackup = (await this.send(['read', BACKUP])).status === 200;
    this.turnedOff = this.#auditLines === lines ? 'auditing' : hasBackup ? undefined : 'the backup';
    await turnOff();
  }

  /** `home` is that of the history, for a repair that is not shared. */
  async repair(repair: Repair, home: string): Promise<readonly Outcome[]> {
    if (repair.kind === 'recover') return this.#recover(repair, home);
    const [set] = rowsOf<{ id: string }>(await this.#must(['read', `${DR}/put-back`]), 'sets');
    if (set === undefined) return [];
    const path = `${DR}/put-back/${set.id}`;
    const putBack = async (body: Json) =>
      rowsOf<Outcome>(await this.#must(['update', path, body]), 'results');
    const listed = async () =>
      rowsOf<{ path: string; name: string; state: string; cas: string }>(
        await this.#must(['read', path]),
        'writes',
      );
    if (repair.kind === 'put-back-prefix') return putBack({ all: true, prefix: home + repair.prefix });
    if (repair.kind === 'put-back-paths') {
      // The IDs in a path depend on the other histories of the cluster.
      const isChosen = (one: string) =>
        Number(cheapHash(utf8(repair.salt + one.replace(HOME_PREFIX, '').replace(/[\da-f-]{20,}/g, '')))[0]) <
        128;
      const paths = (await listed()).map((write) => write.path).filter(isChosen);
      return paths.length > 0 ? putBack({ paths }) : [];
    }
    if (repair.kind === 'put-back-all') return putBack({ all: true });
    const outcomes: Outcome[] = [];
    const tried = new Set<string>();
    // Writes that share a path take one request each, because a request has one CAS value for a path.
    for (let isShared = true; isShared;) {
      const left = (await listed()).filter(
        (write) => write.state === 'conflict' && !tried.has(write.path + write.name),
      );
      const chosen = [...new Map(left.toReversed().map((write) => [write.path, write])).values()];
      for (const write of chosen) tried.add(write.path + write.name);
      const cas = Object.fromEntries(chosen.map((write) => [write.path, write.cas]));
      if (chosen.length > 0) outcomes.push(...(await putBack({ paths: Object.keys(cas), cas })));
      isShared = chosen.length < left.length;
    }
    return outcomes;
  }

  async #recover(
    { target, overwrites }: Extract<Repair, { kind: 'recover' }>,
    home: string,
  ): Promise<readonly Outcome[]> {
    if (this.#loaded === undefined) return [];
    const path = home + pathOf(target);
    const recover = (body: Json) =>
      this.send(
        [
          'update',
          'sys/recovery/recover',
          { snapshot_id: this.#loaded, path, ...(overwrites && { missing_only: false }), ...body },
        ],
        this.#onCall,
      );
    const isWhole = target.kind === 'mount' || target.kind === 'namespace';
    let answer = await recover({ dry_run: isWhole });
    if (isWhole && answer.status === 200) answer = await recover({ plan_id: answer.text('data.id') });
    const outcome = { path };
    if (answer.status >= 400)
      return [
        {
          ...outcome,
          result: 'refused',
          reason: `${answer.status} ${answer.text('errors').replace(/\s+/g, ' ')}`,
        },
      ];
    return [
      {
        ...outcome,
        result: answer.text('data.state'),
        reason: JSON.stringify(answer.at('data.counts')) ?? '',
      },
    ];
  }

  async #must(call: Call): Promise<Answer> {
    const answer = await this.send(call, this.#onCall);
    if (answer.status !== 200) throw new Error(`${call[1]}: ${answer.status} ${answer.text('errors')}`);
    return answer;
  }
}

function pathOf(target: Target): string {
  if (target.kind === 'policy') return `${target.namespace}sys/policies/acl/${target.name}`;
  if (target.kind === 'namespace') return target.namespace;
  return target.kind === 'mount' ? target.mount : target.mount + ENTRY_PATHS[target.type] + target.name;
}

function rowsOf<Row>(answer: Answer, field: string): readonly Row[] {
  // The declarations of the endpoints give these lists their shape.
  return answer.at(`data.${field}`) as readonly Row[];
}
