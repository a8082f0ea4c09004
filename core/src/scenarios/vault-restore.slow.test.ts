/** The states and failures of the restore of a Vault snapshot, on the nodes of one cluster. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CONVERSION_PATH, type ConversionStatus } from '@holdfast/api/conversion-status';
import { type Bytes, toHex } from '../base/bytes.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { testEnv } from '../base/testing/env.ts';
import { TestVault } from '../convert/source/testing/vault.ts';
import type { Json, Request } from '../model/logical/request.ts';
import { createRootToken } from '../model/tokens/create.ts';
import { tokenDeps } from '../requests/kernel/core.ts';
import type { ArchiveFile } from '../storage/archive/archive.ts';
import { NoFreeSpace } from '../storage/engine/engine.ts';
import type { KeyWrapper } from '../storage/seal/key-wrapper.ts';
import { sealsOf, TestKeyService } from '../storage/seal/testing/key-service.ts';
import { scratchEdge } from '../testing/backup-edge.ts';
import { TestSource } from '../testing/convert/source.ts';
import { type Answered, type Node, SeveralNodes } from '../testing/several-nodes.ts';

const POLICY = { policy: 'path "a" { capabilities = ["read"] }' };
const WRONG = new Uint8Array(33).fill(9);
const env = testEnv('source');
const service = new TestKeyService(env);

class Cluster extends SeveralNodes {
  /** Scratch files and storages that exist. */
  scratches = 0;
  beforeConversion = async (): Promise<void> => undefined;

  get leader(): Node {
    return this.active() ?? assert.fail('no node is active');
  }

  /** The standby nodes first. */
  get inOrder(): readonly Node[] {
    return [...this.nodes.filter((node) => node !== this.leader), this.leader];
  }

  get first(): Node {
    return this.inOrder[0] ?? this.leader;
  }

  send(...request: Parameters<SeveralNodes['call']>): Promise<Answered> {
    return this.settle(this.call(...request));
  }

  async upload(from: TestVault | ArchiveFile, path = 'snapshot-force', query: Request['query'] = {}) {
    const upload = from instanceof TestVault ? await from.file() : from;
    return this.send(this.first, 'update', `sys/storage/raft/${path}`, {}, this.token, { upload, query });
  }

  /** Submits key shares, and returns the last response. */
  async submit(
    node: Node,
    shares: readonly Bytes[],
    path = 'sys/unseal',
    more: Json = {},
  ): Promise<Answered> {
    const token = path === 'sys/unseal' ? '' : this.token;
    let last: Answered | undefined;
    for (const share of shares)
      last = await this.send(node, 'update', path, { key: toHex(share), ...more }, token);
    return last ?? assert.fail('no share');
  }

  async sealStatus(node = this.first): Promise<Json> {
    return (await this.send(node, 'read', 'sys/seal-status', {}, '')).json;
  }

  async conversion(): Promise<ConversionStatus> {
    return (await this.send(this.first, 'read', CONVERSION_PATH)).json['data'] as ConversionStatus;
  }

  async serves(data: 'former' | 'converted'): Promise<void> {
    await this.until(
      'all are unsealed',
      () => this.active() !== undefined && this.nodes.every(({ state }) => state !== 'sealed'),
    );
    const { core } = this.leader.vault;
    if (data === 'converted')
      this.token = await this.settle(core.store.transact((tx) => createRootToken(tx, tokenDeps(core))));
    for (const node of this.nodes) {
      const found = [];
      for (const path of ['sys/policy/former', 'kv/app'])
        found.push((await this.send(node, 'read', path)).status);
      assert.deepEqual(found, data === 'former' ? [200, 404] : [404, 200]);
    }
    assert.equal(this.scratches, 0);
  }

  async ceremony(path: string, begin: string, shares: readonly Bytes[], body: Json = {}): Promise<Answered> {
    await this.send(this.first, 'delete', `${path}/${begin}`);
    const { nonce } = (await this.send(this.first, 'update', `${path}/${begin}`, body)).json;
    return this.submit(this.first, shares, `${path}/update`, { nonce });
  }

  async restart(): Promise<void> {
    await this.close();
    for (const { name } of this.nodes.splice(0)) await this.start(name);
  }
}

async function clusterOf(
  t: TestContext,
  count: number,
  ...wrappers: readonly KeyWrapper[]
): Promise<Cluster> {
  const cluster = new Cluster({ seals: () => sealsOf(...wrappers), config: { performanceStandby: true } });
  const edge = scratchEdge(cluster);
  cluster.backupEdge = {
    ...edge,
    scratch: (bytes) => cluster.beforeConversion().then(() => edge.scratch(bytes)),
  };
  t.after(() => cluster.close());
  await cluster.begin(count);
  await cluster.send(cluster.first, 'update', 'sys/policy/former', POLICY);
  return cluster;
}

function vaultOf(
  options: ConstructorParameters<typeof TestVault>[1] = {},
  source = new TestSource(),
): TestVault {
  const vault = new TestVault(env, { shares: 4, threshold: 2, ...options });
  source.mount('kv/', 'kv').put('app', { password: 'kept' });
  for (const { key, value } of source.scan('')) vault.put(key, value());
  return vault;
}

function withNomad(): TestVault {
  const source = new TestSource();
  source.mount('payroll/', 'nomad').put('role/a', {});
  return vaultOf({}, source);
}

function refused({ status, json }: Answered, text: RegExp, expected = 400): void {
  assert.match(String(json['errors']), text);
  assert.equal(status, expected);
}

test('while a restore is pending, every node reports the threshold of the source and serves nothing', async (t) => {
  const cluster = await clusterOf(t, 3);
  assert.equal((await cluster.upload(vaultOf())).status, 204);
  await cluster.settle(cluster.env.timers.sleep(10_000));
  assert.match(String((await cluster.sealStatus())['warnings']), /Stop every node of the source/);
  for (const node of cluster.nodes) {
    assert.partialDeepStrictEqual(await cluster.sealStatus(node), {
      sealed: true,
      t: 2,
      n: 4,
      restore: { state: 'awaiting-keys' },
    });
    assert.equal((await cluster.send(node, 'read', 'sys/health')).status, 503);
    refused(await cluster.send(node, 'read', 'sys/policy/former'), /sealed/, 503);
    refused(await cluster.send(node, 'update', 'sys/policy/lost', POLICY), /sealed/, 503);
    for (const path of ['sys/generate-root/attempt', 'sys/rekey/init'])
      refused(
        await cluster.send(node, 'update', path, { secret_shares: 1, secret_threshold: 1 }, ''),
        /sealed/,
        503,
      );
    for (const operation of ['read', 'delete'] as const)
      refused(await cluster.send(node, operation, CONVERSION_PATH, {}, 'hvs.other'), /denied/, 403);
  }
  assert.equal((await cluster.send(cluster.first, 'delete', CONVERSION_PATH)).status, 204);
  await cluster.serves('former');
  assert.match(String((await cluster.sealStatus())['warnings']), /an operator cancelled it/);
  await cluster.send(cluster.first, 'delete', CONVERSION_PATH);
  assert.equal((await cluster.sealStatus(cluster.leader))['restore'], undefined);
});

for (const order of ['standby nodes first', 'the active node first', 'one holder after the other']) {
  test(`the shares of the source unseal every node: ${order}`, async (t) => {
    const [cluster, vault] = [await clusterOf(t, 3), vaultOf()];
    await cluster.upload(vault);
    const nodes = order === 'the active node first' ? cluster.inOrder.toReversed() : cluster.inOrder;
    const shares = vault.shares.slice(0, 2);
    if (order === 'one holder after the other') {
      const first = shares.splice(0, 1);
      for (const node of nodes) assert.equal((await cluster.submit(node, first)).json['progress'], 1);
    }
    for (const node of nodes) {
      assert.partialDeepStrictEqual((await cluster.submit(node, shares)).json, { sealed: false });
      assert.equal((await cluster.sealStatus(node))['sealed'], false);
    }
    await cluster.serves('converted');
  });
}

for (const [shares, threshold] of [
  [1, 1],
  [6, 3],
] as const) {
  test(`any ${threshold} of ${shares} shares unseal, generate a root token and rekey, and the former keys open nothing`, async (t) => {
    const [cluster, vault] = [await clusterOf(t, 1), vaultOf({ shares, threshold })];
    const formerRootKey = cluster.leader.vault.core.barrier.rootKey();
    await cluster.upload(vault);
    refused(
      await cluster.submit(cluster.first, [WRONG, ...vault.shares].slice(0, threshold)),
      /not among the source's/,
    );
    await cluster.submit(cluster.first, vault.shares.slice(0, threshold));
    await cluster.restart();
    const others = vault.shares.slice(-threshold);
    for (const node of cluster.nodes) await cluster.submit(node, others);
    await cluster.serves('converted');
    assert.equal(await cluster.leader.vault.core.barrier.verifyRootKey(formerRootKey), false);
    assert.partialDeepStrictEqual(await cluster.conversion(), {
      state: 'completed',
      report: { product: 'vault' },
    });
    assert.equal((await cluster.ceremony('sys/generate-root', 'attempt', others)).json['complete'], true);
    const rekeyed = await cluster.ceremony('sys/rekey', 'init', others, {
      secret_shares: 1,
      secret_threshold: 1,
    });
    assert.equal(rekeyed.json['complete'], true);
  });
}

test('under an auto seal, unseal keys become recovery keys and all nodes unseal themselves', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 3, service.wrapper()), vaultOf()];
  await cluster.upload(vault);
  await cluster.submit(cluster.first, vault.shares.slice(2));
  await cluster.serves('converted');
  await cluster.restart();
  await cluster.serves('converted');
  assert.partialDeepStrictEqual(await cluster.sealStatus(), {
    recovery_seal: true,
    recovery_strict: false,
    t: 2,
    n: 4,
  });
});

test('the auto seal of the source needs no shares, the conversion outlasts its request, and the recovery keys stay strict', async (t) => {
  const [cluster, vault] = [
    await clusterOf(t, 2, service.wrapper()),
    vaultOf({ wrapper: service.wrapper() }),
  ];
  const slow = Promise.withResolvers<void>();
  cluster.beforeConversion = () => slow.promise;
  assert.equal((await cluster.upload(vault)).status, 204);
  const converting = await cluster.sealStatus();
  slow.resolve();
  assert.partialDeepStrictEqual(converting, { sealed: true, restore: { state: 'converting' } });
  await cluster.serves('converted');
  assert.equal((await cluster.sealStatus())['recovery_strict'], true);
  refused(
    await cluster.ceremony('sys/generate-root', 'attempt', [WRONG, ...vault.shares.slice(3)]),
    /submit all of them again/,
  );
  assert.equal(
    (await cluster.ceremony('sys/generate-root', 'attempt', vault.shares.slice(2))).json['complete'],
    true,
  );
  const numbers = { secret_shares: 1, secret_threshold: 1 };
  const rekeyed = await cluster.ceremony('sys/rekey-recovery-key', 'init', vault.shares.slice(0, 2), numbers);
  assert.equal(rekeyed.json['complete'], true);
});

test('with the seal of the source disabled, a quorum of its recovery keys makes them unseal keys', async (t) => {
  const cluster = await clusterOf(t, 1, service.wrapper({ disabled: true }));
  const vault = vaultOf({ wrapper: service.wrapper() });
  await cluster.upload(vault);
  refused(await cluster.submit(cluster.first, [WRONG, ...vault.shares.slice(3)]), /source's recovery keys/);
  await cluster.submit(cluster.first, vault.shares.slice(0, 2));
  await cluster.restart();
  for (const node of cluster.nodes) await cluster.submit(node, vault.shares.slice(2));
  await cluster.serves('converted');
});

test('a disabled seal opens the snapshot, and the cluster keeps its own auto seal', async (t) => {
  const former = new TestKeyService(env);
  const cluster = await clusterOf(t, 2, service.wrapper(), former.wrapper({ disabled: true }));
  assert.equal((await cluster.upload(vaultOf({ wrapper: former.wrapper() }))).status, 204);
  former.state = 'unreachable';
  await cluster.serves('converted');
  await cluster.restart();
  await cluster.serves('converted');
});

test('a refused upload leaves no trace', async (t) => {
  const cluster = await clusterOf(t, 1);
  const file = await vaultOf().file();
  const cut: ArchiveFile = {
    ...file,
    read: (take) => file.read(take).then(() => Promise.reject(badRequest('truncated'))),
  };
  const own: ArchiveFile = { foreign: async () => undefined, read: () => assert.fail('it is not read') };
  refused(await cluster.upload(file, 'snapshot'), /with -force/);
  refused(await cluster.upload(cut), /truncated. The former data is unchanged/);
  refused(await cluster.upload(vaultOf({ wrapper: service.wrapper() })), /add the seal "transit"/);
  refused(await cluster.upload(file, 'snapshot-force', { exclude: ['kv/'] }), /no parameter "exclude"/);
  for (const path of ['snapshot-force', 'snapshot-convert'])
    refused(await cluster.upload(file, path, { dry_run: ['true'] }), /no parameter "dry_run"/);
  for (const path of ['snapshot-dry-run', 'snapshot-convert'])
    refused(await cluster.upload(own, path), /Nothing was restored/);
  assert.equal((await cluster.sealStatus())['restore'], undefined);
  await cluster.serves('former');
});

test('a blocker is named to the last key holder and to a token, and stops the restore until it is excluded', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 2), withNomad()];
  await cluster.upload(vault);
  refused(await cluster.submit(cluster.first, vault.shares.slice(2)), /tokens apply\n\* payroll\//);
  const late = await cluster.submit(cluster.first, vault.shares.slice(3));
  refused(late, /cannot be converted/);
  assert.doesNotMatch(
    JSON.stringify([late, await cluster.sealStatus(), await cluster.sealStatus(cluster.leader)]),
    /payroll/,
  );
  await cluster.send(cluster.first, 'update', 'sys/step-down');
  await cluster.serves('former');
  assert.deepEqual((await cluster.conversion()).report?.blockers[0]?.paths, ['payroll/']);
  await cluster.upload(vault, 'snapshot-convert', { exclude: ['payroll/'] });
  await cluster.submit(cluster.first, vault.shares.slice(2));
  await cluster.serves('converted');
});

test('a dry run reports while the cluster serves, and takes no share from sys/unseal', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 2), withNomad()];
  await cluster.upload(vault, 'snapshot-dry-run');
  const replaced = await cluster.conversion();
  for (const exclude of [[], ['payroll/']]) {
    await cluster.upload(vault, 'snapshot-dry-run', { exclude });
    assert.equal((await cluster.submit(cluster.leader, vault.shares)).json['sealed'], false);
    refused(
      await cluster.submit(cluster.first, vault.shares, CONVERSION_PATH, { id: replaced.id }),
      /no dry run/,
    );
    const { id, keys } = await cluster.conversion();
    assert.equal(keys?.progress, 0);
    await cluster.submit(cluster.first, vault.shares.slice(2), CONVERSION_PATH, { id });
    const { report, message } = await cluster.conversion();
    assert.equal(report?.blockers.length, 1 - exclude.length);
    assert.equal(message.includes('Stop every node'), exclude.length > 0);
    assert.deepEqual(
      report?.mounts.filter(({ excluded, failed }) => excluded !== 0 || failed !== 0),
      [
        {
          path: 'payroll/',
          type: 'nomad',
          converted: 0,
          excluded: exclude.length,
          failed: 1 - exclude.length,
        },
      ],
    );
    await cluster.serves('former');
  }
});

test('a full disk, audit devices that do not open, and a refused swap each return to the former data', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 2), vaultOf()];
  const fails = async (cause: RegExp) => {
    await cluster.upload(vault);
    refused(await cluster.submit(cluster.first, vault.shares.slice(2)), cause);
    await cluster.serves('former');
    assert.partialDeepStrictEqual(await cluster.sealStatus(), { restore: { state: 'failed' } });
    assert.match(JSON.stringify(await cluster.conversion()), cause);
  };
  cluster.leader.vault.core.barrier.ledger.adopt = () => Promise.reject(new Refusal(503, 'no majority'));
  await fails(/no majority. The former data is unchanged/);
  const device = {
    table: 'audit',
    path: 'file/',
    type: 'file',
    uuid: 'u',
    options: { file_path: '/absent/audit.log' },
  };
  vault.put('core/audit', { type: 'audit', entries: [device] });
  await fails(/no audit device of the source opens/);
  await cluster.upload(vault, 'snapshot-dry-run');
  await cluster.submit(cluster.first, vault.shares.slice(2), CONVERSION_PATH, {
    id: (await cluster.conversion()).id,
  });
  const tried = await cluster.conversion();
  assert.deepEqual([tried.dry_run, tried.report?.blockers[0]?.paths], [true, ['sys/audit/file/']]);
  assert.match(tried.message, /a restore would fail/);
  cluster.beforeConversion = () => Promise.reject(new NoFreeSpace('no space left on device'));
  await fails(/no space left/);
});

test('a node that takes over abandons the restore, and the former active node cannot drop its writes', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 2), vaultOf()];
  const { leader, first } = cluster;
  const { ledger } = leader.vault.core.barrier;
  const { adopt } = ledger;
  ledger.adopt = (staged) => {
    leader.pause();
    return adopt(staged);
  };
  await cluster.upload(vault);
  const answers = vault.shares
    .slice(2)
    .map((share) => cluster.ask(leader, 'update', 'sys/unseal', { key: toHex(share) }));
  await cluster.until('the other node serves', () => first.state === 'active');
  assert.equal((await cluster.send(first, 'update', 'sys/policy/later', POLICY)).status, 204);
  leader.resume();
  await cluster.settle(Promise.all(answers));
  await cluster.serves('former');
  assert.equal((await cluster.send(leader, 'read', 'sys/policy/later')).status, 200);
  refused(await cluster.submit(first, vault.shares.slice(3)), /was abandoned/);
});

test('after a restart of all nodes the former keys unseal, and the status then says that the restore was abandoned', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 2), vaultOf()];
  await cluster.upload(vault);
  await cluster.restart();
  for (const node of cluster.nodes) {
    assert.partialDeepStrictEqual(await cluster.sealStatus(node), {
      sealed: true,
      t: 1,
      restore: { state: 'unknown' },
    });
    refused(await cluster.submit(node, vault.shares.slice(3)), /Do not restore again/);
  }
  for (const node of cluster.nodes) await cluster.unseal(node);
  await cluster.serves('former');
  assert.match((await cluster.conversion()).message, /was abandoned.*its keys and tokens apply/);
});

test('a node that has restarted claims no outcome, and the shares that it got unseal it after the swap', async (t) => {
  const [cluster, vault] = [await clusterOf(t, 2), vaultOf()];
  await cluster.upload(vault);
  const { first } = cluster;
  await cluster.settle(first.vault.close());
  cluster.nodes.splice(cluster.nodes.indexOf(first), 1);
  const node = await cluster.start(first.name);
  await cluster.until('it knows the active node', () => node.vault.core.ha.leader() !== undefined);
  const { json } = await cluster.submit(node, vault.shares.slice(2));
  assert.partialDeepStrictEqual(json, { sealed: true, restore: { state: 'unknown' } });
  await cluster.submit(cluster.leader, vault.shares.slice(0, 2));
  await cluster.serves('converted');
});

test('a node of an older version stops a restore and a dry run alike', async (t) => {
  const cluster = await clusterOf(t, 1);
  const info = {
    id: 'old',
    hostname: 'old',
    apiAddress: 'https://old.test:8200',
    clusterAddress: '',
    version: '',
  };
  await cluster.settle(cluster.leases.of('old').echo(info));
  await cluster.settle(cluster.env.timers.sleep(1500));
  for (const path of ['snapshot-dry-run', 'snapshot-force'])
    refused(await cluster.upload(vaultOf(), path), /"old".*upgrade it first/);
});

test('a sealed namespace needs its own shares, or an exclusion', async (t) => {
  const source = new TestSource();
  const { prefix } = source.namespace('payroll/', 'abc123');
  const [vault, inner] = [vaultOf({}, source), new TestVault(env, { shares: 1 })];
  for (const { key, value } of source.scan(prefix)) inner.put(key, value());
  const [, uuid = ''] = prefix.split('/');
  await vault.addSealedNamespace(uuid, { id: 'abc123', uuid, path: 'payroll/' }, inner);
  const cluster = await clusterOf(t, 2);
  for (const exclude of [[], ['payroll']]) {
    await cluster.upload(vault, 'snapshot-convert', { exclude });
    const { json } = await cluster.submit(cluster.first, vault.shares.slice(2));
    if (exclude.length === 0) {
      assert.match(String(json['warnings']), /needs 1 of .* namespace payroll\//);
      assert.doesNotMatch(JSON.stringify(await cluster.sealStatus()), /payroll/);
      assert.partialDeepStrictEqual((await cluster.submit(cluster.first, inner.shares)).json, {
        sealed: false,
      });
    }
    await cluster.serves('converted');
    assert.equal(
      (await cluster.send(cluster.first, 'read', 'sys/namespaces/payroll')).status,
      exclude.length ? 404 : 200,
    );
  }
});

test("the root key rotates before and after a restore, and the source's shares open the result", async (t) => {
  const [cluster, vault] = [await clusterOf(t, 1), vaultOf()];
  const rotate = () => cluster.send(cluster.first, 'update', 'sys/rotate/root');
  for (const replace of [() => cluster.upload(vault), () => cluster.restart()]) {
    assert.equal((await rotate()).status, 204);
    await replace();
    for (const node of cluster.nodes) await cluster.submit(node, vault.shares.slice(0, 2));
    await cluster.serves('converted');
  }
});
