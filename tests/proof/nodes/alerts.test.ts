/** Prometheus evaluates docs/alerts.yml over three Raft nodes with an auto seal and a DR secondary, through their outages. */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  follow,
  rejoin,
  type Site,
  startRaftCluster,
  startSite,
  staticSeal,
} from '../../../tools/cluster/builder.ts';
import { until, untilNone } from '../../../tools/cluster/node.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { Prometheus, RULES } from '../../acceptance/nodes/prometheus.ts';
import { Relay } from '../../chaos/relay.ts';
import { resize, smallDisk } from '../../chaos/small-disk.ts';
import { missingIn, ON_EVERY_NODE, ON_THE_ACTIVE_NODE, ON_UNSEALED_NODES } from './vault-metrics.ts';

const MIB = 1024 * 1024;
const BACKUP = 'sys/replication/dr/backup/config/daily';
const listenerConfig = 'telemetry { unauthenticated_metrics_access = true }';
/** Metrics that exist only with their feature, whose tests read them. */
const OPTIONAL = [
  'holdfast_listener_proxy_idle_seconds',
  'holdfast_on_call_token_expiry_time',
  'holdfast_service_registration_healthy',
  'vault_core_worker_failures',
  'vault_plugin_unusable_binaries',
  'vault_replication_hook_failing',
];

async function scrape(site: Site): Promise<string> {
  return (await site.call('GET', 'sys/metrics?format=prometheus', undefined, { token: '' })).text;
}

function lacksNothing(site: Site, lacking: (text: string) => readonly string[]): Promise<void> {
  return untilNone(`${site.node.name} lacks metrics`, async () => lacking(await scrape(site)));
}

/** Flips a bit in the value of the entry whose key ends so, while the node is stopped. */
async function damage({ node }: Site, ending: string): Promise<void> {
  await node.stop();
  const tables = globSync(join(node.dataFolder, 'generations/*/data/*.{ldb,log}'));
  const path =
    tables.find((table) => readFileSync(table).includes(ending)) ?? assert.fail('no file has the entry');
  const bytes = readFileSync(path);
  const at = bytes.indexOf(ending) + ending.length + 30;
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
  await node.start();
}

/** One of each thing that a metric counts. */
async function useAsClients(site: Site): Promise<void> {
  const write = (path: string, body: object) => insist(site, path, body);
  await write('sys/audit/file', {
    type: 'file',
    options: { file_path: join(site.node.folder, 'audit.log') },
  });
  await write('sys/policy/reader', { policy: 'path "secret/*" { capabilities = ["read"] }' });
  await site.put('one', 1);
  await site.get('one');
  await site.must('GET', 'secret/metadata?list=true');
  await write('sys/auth/userpass', { type: 'userpass' });
  await write('auth/userpass/users/ann', { password: 'of-ann' });
  const { auth } = await write('auth/userpass/login/ann', { password: 'of-ann' });
  await write('auth/token/renew', { token: auth.client_token });
  await write('auth/token/create', { ttl: '1s' });
  await write('sys/mounts/pki', { type: 'pki' });
  await write('pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
  await write('pki/roles/any', { allow_any_name: true, generate_lease: true, key_type: 'ec' });
  await write('pki/issue/any', { common_name: 'leaf', ttl: '1h' });
}

test('each outage fires an alert, and a healthy cluster fires none', async (t) => {
  const extraConfig = staticSeal();
  const relays = [await Relay.of(t), await Relay.of(t), await Relay.of(t)];
  // The disks are unmounted after their servers have stopped.
  const unmounts = new AsyncDisposableStack();
  const disks = { after: (unmount: () => Promise<void>) => unmounts.defer(unmount) };
  const [raft, b] = await Promise.all([
    startRaftCluster(t, 'a', 3, {
      node: (at) => ({
        ...{ extraConfig, listenerConfig, dataFolder: smallDisk(disks, `a-${at}`, 400) },
        advertisedCluster: relays[at]?.address ?? '',
      }),
      created: ({ clusterPort }, at) => relays[at]?.forwardTo(clusterPort),
    }),
    startSite(t, 'b', { seal: staticSeal(), listenerConfig, dataFolder: smallDisk(disks, 'b', 1536) }),
  ]).finally(() => t.after(() => unmounts.disposeAsync()));
  const prometheus = await Prometheus.start(t, [...raft.servers, b]);
  const onEach = (alert: string) => raft.servers.map(({ node }) => `${alert} ${node.name}`);
  const a = await raft.serving();
  const backups = join(a.node.folder, 'backups');
  mkdirSync(backups);
  await useAsClients(a);
  await follow(a, b);
  await insist(a, BACKUP, { storage_type: 'local', path_prefix: backups, increment_interval: '1s' });

  await t.test("the nodes have Vault's metrics, and those of the rules", async () => {
    await prometheus.holds('vault_identity_entity_alias_count{mount_point="auth/userpass/"} == 1');
    for (const site of raft.servers)
      await lacksNothing(site, (text) => missingIn(text, ON_EVERY_NODE, ON_UNSEALED_NODES));
    await lacksNothing(a, (text) => missingIn(text, ON_THE_ACTIVE_NODE));
    const named = RULES.match(/\b(?:vault|holdfast|process)_\w+/g) ?? [];
    await lacksNothing(a, (text) =>
      named.filter((name) => !OPTIONAL.includes(name) && !new RegExp(`^${name}\\b`, 'm').test(text)),
    );
    for (const expression of [
      'sum(vault_core_replication_dr_primary{cluster="a"}) == 3',
      'vault_core_replication_dr_secondary{cluster="b"} == 1',
      'vault_raft_peers{instance="b"} == 1',
      'vault_core_mount_table_num_entries{type="auth",local="false"} == 2',
      'vault_expire_lease_expiration == 1',
      'vault_expire_num_leases == 2',
    ])
      await prometheus.holds(expression);
  });

  // Longer than the interval of the replication gauges.
  await t.test('healthy', () => prometheus.isQuiet(30));

  await t.test('a failed backup and a broken link', async () => {
    renameSync(backups, `${backups}.away`);
    writeFileSync(backups, '');
    await insist(a, 'sys/replication/dr/primary/revoke-secondary', { id: 'secondary' });
    await a.put('unprotected', 1);
    await prometheus.fires('BackupFailing a-', 'PrimaryUnprotected a-');
  });

  // A Raft member would take a copy from the others before the alert is due.
  await t.test('damage on the secondary, which cannot ask its primary for a copy', async () => {
    const token = await b.operationToken();
    await damage(b, 'reader');
    await insist(b, 'sys/replication/dr/secondary/merkle-check', { dr_operation_token: token });
    await prometheus.fires('DataDamaged b');
  });

  await t.test('the backup and the link are restored, which repairs the damage', async () => {
    rmSync(backups);
    renameSync(`${backups}.away`, backups);
    await rejoin(b, a, 'secondary');
    await prometheus.fires('DataRepaired b');
    await prometheus.holds('vault_storage_damaged{instance="b"} == 0');
  });

  await t.test('a sealed node, which keeps no gauge of the active node', async () => {
    const sealed = await raft.serving();
    await sealed.must('POST', 'sys/seal');
    await prometheus.fires(`Sealed ${sealed.node.name}`);
    await prometheus.holds('vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 1');
    await prometheus.pagesOnly('Sealed');
    assert.deepEqual(missingIn(await scrape(sealed), ON_EVERY_NODE), []);
    await sealed.unseal();
    const text = await scrape(sealed);
    const { gauge } = ON_THE_ACTIVE_NODE;
    assert.deepEqual(missingIn(text, { gauge, counter: [], summary: [] }), gauge);
    assert.match(text, /^vault_core_leadership_lost_count [1-9]/m);
    assert.doesNotMatch(text, /holdfast_backup_last/);
  });

  await t.test('full disks', async () => {
    for (const site of raft.servers) resize(site, 20 * MIB);
    await prometheus.fires(...onEach('DiskFull'));
    await until('writes are refused', async () => (await a.put('no-room', 1)).status === 500);
    await prometheus.holds('increase(vault_storage_writes_refused[5s]) > 0');
    await prometheus.pagesOnly('DiskFull');
    for (const site of raft.servers) resize(site, 400 * MIB);
  });

  await t.test('a network partition: a lost quorum, and a silent primary', async () => {
    await prometheus.holds('vault_replication_dr_connected == 1');
    for (const relay of relays) relay.partition();
    await prometheus.fires(...onEach('RaftNoQuorum'));
    await prometheus.holds('vault_replication_dr_seconds_since_contact > 3');
    await prometheus.pagesOnly('RaftNoQuorum');
    for (const relay of relays) relay.heal();
  });

  await t.test('every alert ends after the repairs', async () => {
    await prometheus.holds('vault_replication_dr_protected == 1');
    await prometheus.isQuiet(5);
  });
});
