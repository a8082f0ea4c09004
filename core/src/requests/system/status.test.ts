import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { NodeState } from '@holdfast/api';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { openNode, refused, systemNode } from './testing/system-node.ts';
import { recordVersion } from './version-history.ts';

const PATH_DISABLED = 'path disabled in replication DR secondary mode';

describe('sys/health', () => {
  test("the status code reflects the node's state, and a parameter overrides it", async () => {
    const node = await systemNode();
    const status = async (query: Record<string, string> = {}) =>
      (await node.ask('read', 'sys/health', { query })).status;
    const every = {
      activecode: '210',
      standbycode: '211',
      drsecondarycode: '212',
      performancestandbycode: '213',
      sealedcode: '214',
      uninitcode: '215',
      fencedcode: '216',
    };
    assert.deepEqual([await status(), await status(every)], [501, 215]);
    const { rootToken } = await node.open();
    assert.deepEqual([await status(), await status(every)], [200, 210]);
    node.become('dr-secondary');
    assert.deepEqual([await status(), await status(every)], [472, 212]);
    node.become('fenced');
    assert.deepEqual([await status(), await status(every)], [503, 216]);
    const { fencedcode: _, ...ofVault } = every;
    assert.equal(await status(ofVault), 212, 'a balancer that lets DR secondaries through reaches it');
    assert.equal(await status({ sealedcode: '214', activecode: '210' }), 214);
    node.become('active');
    await node.ask('update', 'sys/seal', { token: rootToken });
    assert.deepEqual([await status(), await status(every)], [503, 214]);
    node.become('dr-secondary');
    assert.equal(await status(), 503, 'sealed comes before DR secondary');
  });

  test('standbyok and perfstandbyok change nothing for an active node', async () => {
    const { node } = await openNode();
    // Load balancers ask for `?standbyok`, which is an empty text.
    for (const value of ['true', '', '0']) {
      const query = { standbyok: value, perfstandbyok: value };
      assert.equal((await node.ask('read', 'sys/health', { query })).status, 200, value);
    }
  });

  test('an empty standbyok is false, as in Vault', async () => {
    const { node } = await openNode();
    node.become('standby');
    const status = async (standbyok: string) =>
      (await node.ask('read', 'sys/health', { query: { standbyok } })).status;
    assert.deepEqual([await status(''), await status('true')], [429, 200]);
  });

  test('a malformed parameter is a 400 without text', async () => {
    const node = await systemNode();
    const malformed = [
      ['activecode', 'x'],
      ['activecode', ''],
      ['sealedcode', '20'],
      ['uninitcode', '999'],
      ['standbyok', 'maybe'],
    ];
    for (const [name = '', value = ''] of malformed) {
      const { status, body } = await node.ask('read', 'sys/health', { query: { [name]: value } });
      assert.deepEqual([status, body], [400, { errors: [] }], `${name}=${value}`);
    }
  });

  test('the body shows the cluster only while the node is unsealed', async () => {
    const node = await systemNode();
    const body = async () => (await node.ask('read', 'sys/health')).body;
    const closed = {
      initialized: false,
      sealed: true,
      standby: true,
      performance_standby: false,
      replication_performance_mode: 'unknown',
      replication_dr_mode: 'unknown',
      server_time_utc: 1_704_067_200,
      version: '2.0.1',
      enterprise: false,
      echo_duration_ms: 0,
      clock_skew_ms: 0,
      replication_primary_canary_age_ms: 0,
    };
    assert.deepEqual(await body(), closed);
    await node.open();
    const { last_wal: lastWal, ...open } = await body();
    assert.ok(Number(lastWal) > 0);
    assert.deepEqual(open, {
      ...closed,
      initialized: true,
      sealed: false,
      standby: false,
      replication_performance_mode: 'disabled',
      replication_dr_mode: 'disabled',
      cluster_name: 'vault-cluster-c1',
      cluster_id: 'c1',
    });
    node.become('dr-secondary');
    assert.equal((await body()).replication_dr_mode, 'secondary');
  });
});

/** What each status endpoint reports for one node. `leads` is undefined if it reports that there is no leader. */
type Said = { readonly initialized: boolean; readonly sealed: boolean; readonly leads: boolean | undefined };

test('health, seal-status, leader and ha-status never contradict each other, in any node state', async () => {
  const expected: readonly (readonly [Exclude<NodeState, 'standby'>, Said])[] = [
    ['uninitialized', { initialized: false, sealed: true, leads: undefined }],
    ['sealed', { initialized: true, sealed: true, leads: undefined }],
    ['active', { initialized: true, sealed: false, leads: true }],
    ['dr-secondary', { initialized: true, sealed: false, leads: true }],
    ['fenced', { initialized: true, sealed: false, leads: true }],
  ];
  for (const [state, said] of expected) {
    const node = await systemNode({ haEnabled: true });
    const token = state === 'uninitialized' ? undefined : (await node.open()).rootToken;
    const asked = { ...(token !== undefined && { token }) };
    if (state === 'sealed') await node.ask('update', 'sys/seal', asked);
    else if (state !== 'uninitialized') node.become(state);

    const health = (await node.ask('read', 'sys/health')).body;
    assert.deepEqual([health.initialized, health.sealed], [said.initialized, said.sealed], state);
    assert.equal(health.standby, said.leads !== true, state);
    const seal = (await node.ask('read', 'sys/seal-status')).body;
    assert.deepEqual([seal.initialized, seal.sealed], [said.initialized, said.sealed], state);
    assert.equal('cluster_id' in seal, !said.sealed, state);
    const leader = await node.ask('read', 'sys/leader');
    const list = await node.ask('read', 'sys/ha-status', asked);
    if (said.leads === undefined) {
      refused(leader, 503, 'Vault is sealed');
      refused(list, 503, 'Vault is sealed');
      continue;
    }
    const { is_self: isSelf, active_time: activeTime, ...named } = leader.body;
    assert.deepEqual([isSelf, activeTime], [said.leads, '2024-01-02T00:00:00Z'], state);
    const [listed] = list.body.data.nodes;
    assert.equal(listed?.active_node, said.leads, state);
    assert.deepEqual(
      [named.leader_address, named.leader_cluster_address],
      [listed?.api_address, listed?.cluster_address],
      state,
    );
  }
});

describe('sys/leader', () => {
  test('a node without high availability names no leader, sealed or not', async () => {
    const node = await systemNode();
    const alone = {
      ha_enabled: false,
      is_self: false,
      active_time: '0001-01-01T00:00:00Z',
      leader_address: '',
      leader_cluster_address: '',
      performance_standby: false,
      performance_standby_last_remote_wal: 0,
    };
    assert.deepEqual((await node.ask('read', 'sys/leader')).body, alone);
    await node.open();
    const { last_wal: lastWal, ...open } = (await node.ask('read', 'sys/leader')).body;
    assert.deepEqual(open, alone);
    assert.ok(Number(lastWal) > 0);
  });

  test('with raft storage it reports the log indexes, but not while sealed', async () => {
    const node = await systemNode({ storageType: 'raft' });
    const indexes = async () => {
      const body = (await node.ask('read', 'sys/leader')).body;
      return [body.raft_committed_index, body.raft_applied_index];
    };
    assert.deepEqual(await indexes(), [undefined, undefined]);
    await node.open();
    const { index } = node.barrier.ledger.head();
    assert.deepEqual(await indexes(), [index, index]);
  });

  test('a node with high availability is its own leader when active, and knows none while sealed', async () => {
    const node = await systemNode({ haEnabled: true });
    refused(await node.ask('read', 'sys/leader'), 503, 'Vault is sealed');
    await node.open();
    const body = (await node.ask('read', 'sys/leader')).body;
    assert.deepEqual(
      [body.is_self, body.active_time, body.leader_address, body.leader_cluster_address],
      [true, '2024-01-02T00:00:00Z', 'https://a.example:8200', 'https://a.example:8201'],
    );
  });
});

describe('sys/ha-status', () => {
  test('lists this node to callers with a token, and to all on a DR secondary', async () => {
    const { node, rootToken: token } = await openNode();
    refused(await node.ask('read', 'sys/ha-status'), 403, 'permission denied');
    const { status, body } = await node.ask('read', 'sys/ha-status', { token });
    assert.equal(status, 200);
    assert.deepEqual(body.data, {
      nodes: [
        {
          hostname: 'node-a',
          api_address: 'https://a.example:8200',
          cluster_address: 'https://a.example:8201',
          active_node: true,
          last_echo: null,
          version: '2.0.1',
        },
      ],
    });
    node.become('dr-secondary');
    assert.equal((await node.ask('read', 'sys/ha-status')).status, 200);
  });
});

describe('facts of the node', () => {
  test('host-info and the sanitized configuration need a token', async () => {
    const { node, rootToken: token } = await openNode();
    for (const path of ['sys/host-info', 'sys/config/state/sanitized']) {
      refused(await node.ask('read', path), 403, 'permission denied');
    }
    const host = (await node.ask('read', 'sys/host-info', { token })).body;
    assert.deepEqual(host.data.host, { hostname: 'node-a' });
    assert.ok(Array.isArray(host.data.background_jobs));
    const config = (await node.ask('read', 'sys/config/state/sanitized', { token })).body;
    assert.deepEqual(config.data, { api_addr: 'https://a.example:8200' });
  });

  test('seal-protected data is under the current keys, and a repeated request changes nothing', async () => {
    const { node, rootToken: token } = await openNode();
    assert.equal((await node.ask('update', 'sys/sealwrap/rewrap', { token })).status, 204);
    const { body } = await node.ask('read', 'sys/sealwrap/rewrap', { token });
    const entries = { failed: 0, processed: 1, succeeded: 1 };
    assert.deepEqual(body.data, { entries, is_running: false });
  });

  test('version-history lists the version that health names, with the releases of this product', async () => {
    const { node, rootToken: token } = await openNode();
    const { core, env } = node;
    const written = [{ version: '0.1.0', buildDate: '2024-01-01T00:00:00Z', time: 0 }];
    // As the first release wrote it, without saying whose API it implements.
    await node.barrier.transact(async (tx) => putJson(tx, 'shared/core/version-history', written));
    const ran = [
      ['0.1.0', '1.18.3'],
      ['0.2.0', '1.18.3'],
      ['0.2.0', '1.18.3'],
      ['0.3.0', '1.19.0'],
    ];
    for (const [version = '', apiLevel = ''] of ran) {
      const config = { ...core.config, version, apiLevel };
      await node.barrier.transact((tx) => recordVersion(tx, { env, config }));
      await env.clock.advance(1000);
    }
    const { body } = await node.ask('list', 'sys/version-history', { token });
    assert.deepEqual(body.data, {
      keys: ['1.18.3', '1.19.0'],
      key_info: {
        '1.18.3': {
          timestamp_installed: '1970-01-01T00:00:00Z',
          build_date: '2024-01-01T00:00:00Z',
          previous_version: null,
          releases: ['0.1.0', '0.2.0'],
        },
        '1.19.0': {
          timestamp_installed: '2024-01-01T00:00:03Z',
          build_date: '2024-01-01T00:00:00Z',
          previous_version: '1.18.3',
          releases: ['0.3.0'],
        },
      },
    });
    const health = (await node.ask('read', 'sys/health')).body;
    assert.equal(health.version, '2.0.1');
  });
});

describe('sys/metrics', () => {
  test('needs a token unless the listener says otherwise', async () => {
    const node = await systemNode();
    refused(await node.ask('read', 'sys/metrics'), 503, 'Vault is sealed');
    const { rootToken: token } = await node.open();
    refused(await node.ask('read', 'sys/metrics'), 403, 'permission denied');
    const denied = await node.tokenWith('path "secret/*" { capabilities = ["read"] }');
    refused(
      await node.ask('read', 'sys/metrics', { token: denied }),
      403,
      '1 error occurred:\n\t* permission denied\n\n',
    );
    assert.equal((await node.ask('read', 'sys/metrics', { token })).status, 200);
    node.become('dr-secondary');
    refused(await node.ask('read', 'sys/metrics', { token }), 400, PATH_DISABLED);
    assert.equal((await node.ask('read', 'sys/metrics', { unauthenticatedMetrics: true })).status, 200);
  });

  test('distinguishes a fenced primary from a standby node', async () => {
    const { node } = await openNode();
    for (const state of ['fenced', 'standby', 'active'] as const) {
      node.become(state);
      await node.ask('read', 'sys/metrics', { unauthenticatedMetrics: true });
      assert.equal(node.env.metrics.value('vault.core.fenced'), state === 'fenced' ? 1 : 0, state);
    }
  });

  test('is JSON, or text for Prometheus by parameter or by header', async () => {
    const node = await systemNode();
    const read = (query: Record<string, string>, accept = '*/*') =>
      node.ask('read', 'sys/metrics', { query, headers: { accept }, unauthenticatedMetrics: true });
    assert.deepEqual((await read({})).body, { Gauges: [] });
    const prometheus = 'text/plain; version=0.0.4';
    assert.equal((await read({ format: 'prometheus' })).contentType, prometheus);
    assert.equal((await read({}, 'application/openmetrics-text;version=1.0.0')).contentType, prometheus);
    assert.deepEqual(await read({ format: 'xml' }), {
      status: 400,
      body: 'metric response format "xml" unknown',
      contentType: 'text/plain',
    });
  });
});
