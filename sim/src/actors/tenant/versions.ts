/** Versions of secrets: writes with and without check-and-set, deletion, undeletion, destruction, lists. */
import type { Json } from '@holdfast/core/model/logical/request';
import { KV_MOUNTS, VERSIONS_MAX } from '../../world/image.ts';
import { CANARY } from '../client.ts';
import { type CheckResult, type Event, inHistory } from './book.ts';
import type { Tenant } from './tenant.ts';

type Change =
  | { readonly kind: 'put'; readonly value: string }
  | { readonly kind: 'delete' | 'undelete' | 'destroy'; readonly versions: readonly number[] }
  | { readonly kind: 'delete-latest' }
  | { readonly kind: 'forget' };

type Version = { readonly value: string; deleted: boolean; destroyed: boolean };
type Model = { current: number; readonly versions: Map<number, Version> };

const NAMES: readonly string[] = ['x', 'y', 'z'];

export class Secrets {
  readonly #changes = new Map<string, Event<Change>[]>();
  #written = 0;

  async act(tenant: Tenant): Promise<void> {
    const { random } = tenant;
    const name = random.pick(NAMES);
    const path = `${tenant.name}/${name}`;
    const metadata = new RegExp(`/metadata/${path}$`);
    const changes = this.#of(path);
    const some = () => [1 + random.below(5), 1 + random.below(5)];
    /** Writes `body`, or deletes when there is none. */
    const change = async (what: Change, endpoint: string, body?: Json) => {
      const done = await tenant.do({
        what: `${what.kind} of ${path}`,
        operation: body === undefined ? 'delete' : 'update',
        path: `${KV_MOUNTS.two}/${endpoint}/${path}`,
        ...(body !== undefined && { body }),
        token: tenant.rootToken,
        writes: metadata,
        mayDoNothing: true,
        judge: ({ status, held, fact }) => {
          const model = fold(inHistory(changes, held));
          const version = model.versions.get(model.current);
          const something =
            what.kind === 'delete-latest'
              ? version !== undefined && !version.deleted && !version.destroyed
              : model.current > 0;
          const clear = something && !(what.kind === 'delete-latest' && tenant.clocksDiffer());
          return status === 204 && fact === undefined && clear ? ['R1', 'no record has it'] : undefined;
        },
      });
      if (done.ok && done.fact !== undefined) changes.push({ fact: done.fact, what });
    };
    switch (
      random.pick(['put', 'put', 'put', 'cas', 'cas', 'read', 'read', 'version', 'delete', 'other', 'list'])
    ) {
      case 'put':
        return this.#put(tenant, path, undefined);
      case 'cas':
        return this.#put(tenant, path, random.below(4));
      case 'read':
        return this.#read(tenant, path, 0);
      case 'version':
        return this.#read(tenant, path, 1 + random.below(6));
      case 'delete':
        return change({ kind: 'delete-latest' }, 'data');
      case 'list': {
        const folder = `${tenant.name}/`;
        await tenant.do({
          what: `list of ${folder}`,
          operation: 'list',
          path: `${KV_MOUNTS.two}/metadata/${folder}`,
          token: tenant.rootToken,
          judge: ({ status, body, held }) => {
            if (status !== 200 && status !== 404) return undefined;
            const there = NAMES.filter((each) => fold(inHistory(this.#of(folder + each), held)).current > 0);
            const keys = ((body['data'] ?? {}) as { keys?: readonly string[] }).keys ?? [];
            const same = status === 404 ? there.length === 0 : keys.join() === there.join();
            return same ? undefined : ['R6', `it has ${there.join()}, and ${keys.join()} were listed`];
          },
        });
        return;
      }
      default: {
        const versions = some();
        const kind = random.pick(['delete', 'undelete', 'undelete', 'destroy', 'forget'] as const);
        if (kind === 'forget') await change({ kind }, 'metadata');
        else await change({ kind, versions }, kind, { versions });
        if (kind !== 'destroy' || tenant.doubtful) return;
        // An undelete does not bring back a destroyed version.
        await change({ kind: 'undelete', versions }, 'undelete', { versions });
        await this.#read(tenant, path, versions[0] ?? 1);
      }
    }
  }

  /** Uses a secret that all tenants write and read concurrently. Each read must return one complete version. */
  async common(tenant: Tenant): Promise<void> {
    const { world, random } = tenant;
    const path = `${KV_MOUNTS.two}/data/common`;
    if (random.chance(0.5)) {
      const value = `${CANARY}${tenant.name}-common-${this.#written++}`;
      const done = await tenant.do({
        what: 'put of the common secret',
        operation: 'update',
        path,
        body: { data: { value } },
        token: tenant.rootToken,
        writes: ({ data }) => new RegExp(`/versions/common/${(data as { version?: number })?.version ?? 0}$`),
      });
      const { version } = (done.body['data'] ?? {}) as { version?: number };
      if (done.ok && done.fact !== undefined && version !== undefined) {
        world.common.push({ fact: done.fact, version, value });
      }
      return;
    }
    await tenant.do({
      what: 'read of the common secret',
      operation: 'read',
      path,
      token: tenant.rootToken,
      judge: ({ status, body, held }): CheckResult => {
        if (status !== 200) return undefined;
        const { data, metadata } = body['data'] as {
          data?: { value?: string };
          metadata?: { version?: number };
        };
        const written = world.common.find(({ version, fact }) => version === metadata?.version && held(fact));
        return written === undefined || written.value === data?.value
          ? undefined
          : [
              'R6',
              `version ${written.version} is ${written.value}, and ${data?.value ?? 'nothing'} was read`,
            ];
      },
    });
  }

  #of(path: string): Event<Change>[] {
    return this.#changes.getOrInsert(path, []);
  }

  /** With `ahead`, writes with check-and-set on the version that this tenant knows, plus that offset. */
  async #put(tenant: Tenant, path: string, ahead: number | undefined): Promise<void> {
    const changes = this.#of(path);
    const value = `${CANARY}${tenant.name}-${this.#written++}`;
    const known = fold(changes.map(({ what }) => what)).current;
    const cas = ahead === undefined ? undefined : Math.max(0, known + (ahead > 1 ? 0 : ahead === 1 ? 1 : -1));
    const done = await tenant.do({
      what: `put of ${path}${cas === undefined ? '' : ` on version ${cas}`}`,
      operation: 'update',
      path: `${KV_MOUNTS.two}/data/${path}`,
      body: { data: { value }, ...(cas !== undefined && { options: { cas } }) },
      token: tenant.rootToken,
      writes: new RegExp(`/metadata/${path}$`),
      judge: ({ status, body, held }): CheckResult => {
        const { current } = fold(inHistory(changes, held));
        if (status === 400 && cas !== undefined && isMismatch(body)) {
          return cas === current
            ? ['R6', `refused on version ${current}, which is the current one`]
            : undefined;
        }
        if (status !== 200) return undefined;
        if (cas !== undefined && cas !== current)
          return ['R6', `taken on version ${cas}, and ${current} is current`];
        const { version } = (body['data'] ?? {}) as { version?: number };
        return version === current + 1 ? undefined : ['R6', `got version ${version} behind ${current}`];
      },
    });
    if (done.ok && done.fact !== undefined) changes.push({ fact: done.fact, what: { kind: 'put', value } });
  }

  /** `number` 0 reads the current version. */
  async #read(tenant: Tenant, path: string, number: number): Promise<void> {
    const changes = this.#of(path);
    await tenant.do({
      what: `read of ${path} ${number === 0 ? '' : `version ${number}`}`,
      operation: 'read',
      path: `${KV_MOUNTS.two}/data/${path}`,
      ...(number > 0 && { query: { version: [String(number)] } }),
      token: tenant.rootToken,
      judge: ({ status, body, held }): CheckResult => {
        if (status !== 200 && status !== 404) return undefined;
        const model = fold(inHistory(changes, held));
        const version = model.versions.get(number === 0 ? model.current : number);
        const shown =
          version === undefined || version.deleted || version.destroyed ? undefined : version.value;
        const data = (body['data'] ?? {}) as { data?: { value?: string } | null };
        const got = status === 200 ? data.data?.value : undefined;
        // A deletion takes effect at a time taken from the clock of the cluster that performed it.
        if (
          version?.deleted === true &&
          !version.destroyed &&
          got === version.value &&
          tenant.clocksDiffer()
        ) {
          return undefined;
        }
        return got === shown ? undefined : ['R6', `read ${got ?? 'nothing'}, not ${shown ?? 'nothing'}`];
      },
    });
  }
}

function isMismatch(body: Json): boolean {
  return JSON.stringify(body['errors'] ?? '').includes('did not match the current version');
}

function fold(changes: readonly Change[]): Model {
  const model: Model = { current: 0, versions: new Map() };
  for (const change of changes) {
    if (change.kind === 'put') {
      model.current += 1;
      model.versions.set(model.current, { value: change.value, deleted: false, destroyed: false });
      for (const number of [...model.versions.keys()]) {
        if (number <= model.current - VERSIONS_MAX) model.versions.delete(number);
      }
    } else if (change.kind === 'forget') {
      model.current = 0;
      model.versions.clear();
    } else if (change.kind === 'delete-latest') {
      const version = model.versions.get(model.current);
      if (version !== undefined) version.deleted = true;
    } else {
      for (const number of change.versions) {
        const version = model.versions.get(number);
        if (version === undefined || version.destroyed) continue;
        if (change.kind === 'destroy') version.destroyed = true;
        else version.deleted = change.kind === 'delete';
      }
    }
  }
  return model;
}
