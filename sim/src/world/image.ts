/**
 * Images of freshly initialised clusters, created once per process and copied into every world. Every seed starts from the same
 * state, at no cost.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Json } from '@holdfast/core/model/logical/request';
import type { SortedMap } from '@holdfast/core/storage/engine/sorted-map';
import { describeReply } from './api.ts';
import { SimDisk } from './disk.ts';
import { Machine } from './machine.ts';
import { SimNetwork } from './network.ts';
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';

export type Image = {
  readonly rows: SortedMap<Bytes>;
  readonly fence: number;
  readonly unsealKey: string;
  readonly rootToken: string;
};

const images = new Map<string, Promise<Image>>();

/** Mounts of every cluster: versioned and not. */
export const KV_MOUNTS = { one: 'kv1', two: 'kv2' } as const;

export type ImageOptions = {
  readonly realCrypto: boolean;
  readonly audit: boolean;
  readonly tenants: boolean;
  readonly namespace?: string;
  readonly pagedMounts?: boolean;
};

export function imageOf(name: string, options: ImageOptions): Promise<Image> {
  return images.getOrInsertComputed(JSON.stringify([name, options]), () => make(name, options));
}

/** The policy of tenant tokens, which lets them create child tokens. */
export const TENANT_POLICY = 'tenant';
/** Versions that a secret keeps in the worlds with tenants. */
export const VERSIONS_MAX = 4;

async function prepareTenants(machine: Machine, token: string, namespace: string): Promise<void> {
  const write = async (path: string, body: Json) => {
    const reply = await machine.call('update', path, { token, body });
    if (reply.kind !== 'answered' || reply.status >= 300) throw new Error(`${path}: ${describeReply(reply)}`);
  };
  if (namespace !== '') {
    await write(`sys/namespaces/${namespace.slice(0, -1)}`, {});
    await write(`${namespace}sys/mounts/${KV_MOUNTS.one}`, { type: 'kv' });
    await write(`${namespace}sys/mounts/${KV_MOUNTS.two}`, { type: 'kv-v2' });
  }
  const rules = 'path "auth/token/*" { capabilities = ["create", "update"] }';
  await write(`${namespace}sys/policies/acl/${TENANT_POLICY}`, { policy: rules });
  await write(`${namespace}sys/auth/userpass`, { type: 'userpass' });
  await write(`${namespace}${KV_MOUNTS.two}/config`, { max_versions: VERSIONS_MAX });
}

/** Two long descriptions turn the mount table into pages; shorter ones give the mounts of tenants several leaves. */
async function outgrowList(machine: Machine, token: string): Promise<void> {
  for (const path of ['a', 'l', 's', 't', 'u', 'y', 'z']) {
    const local = path >= 'y';
    const body = { type: 'kv', local, description: 'd'.repeat(local ? 530_000 : 2200) };
    const reply = await machine.call('update', `sys/mounts/${path}`, { token, body });
    if (reply.kind !== 'answered' || reply.status >= 300) throw new Error(`${path}: ${describeReply(reply)}`);
  }
}

async function make(
  name: string,
  { realCrypto, audit, tenants, namespace = '', pagedMounts }: ImageOptions,
): Promise<Image> {
  const random = new Random(0, `image/${name}`);
  const scheduler = new Scheduler(random);
  const nothing = () => undefined;
  const network = new SimNetwork(scheduler, random, {
    sent: nothing,
    delivered: nothing,
    opened: nothing,
    closed: nothing,
  });
  const watch = { committed: nothing, replaced: nothing, failed: nothing, broke: nothing };
  const disk = new SimDisk(name, random, watch);
  let failure: unknown;
  const machine = new Machine({
    name,
    seed: 0,
    scheduler,
    network,
    disk,
    skewMs: 0,
    realCrypto,
    logRetainedBytesMax: undefined,
    peer: nothing,
    outside: () => ({
      podFiles: async () => ({ caPem: undefined, token: undefined }),
      http: () => Promise.reject(new Error('nobody is there')),
    }),
    watch: {
      log: nothing,
      sealed: nothing,
      answered: nothing,
      audited: nothing,
      failed: nothing,
      booted: (_machine, problem) => {
        failure ??= problem;
      },
    },
  });
  let made: Image | undefined;
  const work = async () => {
    await machine.boot();
    const init = await machine.call('update', 'sys/init', {
      body: { secret_shares: 1, secret_threshold: 1 },
    });
    if (init.kind !== 'answered') throw new Error('init was not answered');
    const { keys, root_token: token } = init.body as { keys: string[]; root_token: string };
    const unsealKey = keys[0] ?? '';
    await machine.call('update', 'sys/unseal', { body: { key: unsealKey } });
    for (const [path, version] of [
      [KV_MOUNTS.one, '1'],
      [KV_MOUNTS.two, '2'],
    ] as const) {
      const body = { type: 'kv', options: { version } };
      const mounted = await machine.call('update', `sys/mounts/${path}`, { token, body });
      if (mounted.kind !== 'answered' || mounted.status !== 204) throw new Error(`no mount: ${mounted.kind}`);
    }
    if (audit) {
      const body = { type: 'file', options: { file_path: '/audit' } };
      const enabled = await machine.call('update', 'sys/audit/file', { token, body });
      if (enabled.kind !== 'answered' || enabled.status !== 204)
        throw new Error(`no audit: ${describeReply(enabled)}`);
    }
    if (pagedMounts) await outgrowList(machine, token);
    if (tenants) await prepareTenants(machine, token, namespace);
    await scheduler.sleep(10);
    machine.crash(false);
    made = { rows: disk.rows, fence: disk.fence, unsealKey, rootToken: token };
  };
  work().catch((error: unknown) => {
    failure ??= error;
  });
  await scheduler.run(60_000, () => made !== undefined || failure !== undefined);
  if (made === undefined) throw new Error('the image of a cluster could not be made', { cause: failure });
  return made;
}
