/**
 * Writes the samples of a pair whose first primary is `a`. `held.json` has the keys and tokens, and what the release answered.
 * Nothing that a test needs expires, except in the sample of assumed renewals, which is opened under a clock of its own.
 */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AnyJson, callPlain } from '../../../tools/cluster/api.ts';
import { type Launch, until } from '../../../tools/cluster/node.ts';
import { Random } from '../../chaos/random.ts';
import { Relay } from '../../chaos/relay.ts';
import { withClockOf } from '../../chaos/tool-launch.ts';
import { exportRequest } from '../export-steps.ts';
import { drStatus, follows, operatorToken, PLUGIN_STARTER, type Sample } from './sample.ts';

const DR = 'sys/replication/dr';
const PORTS = { a: 28_200, b: 28_210 } as const;
/** Where `b` listens while a relay has its cluster port. */
const BEHIND_RELAY = 28_221;
const PLUGIN_SETTING = 'plugin_directory = "./plugins"\n';
const PLUGIN_SCRIPT = `#!/bin/sh\nexec ./${PLUGIN_STARTER}\n`;
/** A destination is an absolute path. This one is in the sample's folder, wherever that is unpacked. */
const BACKUPS = '/proc/self/cwd/backups';
const READS = [
  'secret/data/app?version=1',
  'secret/metadata/constant',
  'team/kv/who',
  'sys/policies/acl/app',
  'auth/userpass/users/ann',
  'auth/approle/role/app',
  'identity/entity/name/ann',
  'identity/group/name/ops',
  'transit/keys/kept',
  'pki/cert/ca',
  'pki/roles/web',
];
const PLUGIN_READS = ['sys/plugins/catalog/secret/sample', 'plugin/keys/a', 'plugin/local/a'];

/** After a failover, `a` has rejoined. Nobody has touched its stranded set. */
export async function writeRejoined(sample: Sample, launch: Launch): Promise<void> {
  const pair = new Pair(sample, launch);
  const held = await failOver(pair);
  await pair.rejoin();
  await follows(pair.b, pair.a);
  await until('the set is known', async () => (await pair.read(`${DR}/put-back`)).sets.length > 0);
  await pair.close({ ...held, reports: (await pair.read(`${DR}/reports`)).reports });
}

/** After a failover, `a` was killed in the Merkle sync of its rejoin, when it had stored some of the differences. */
export async function writeRejoining(sample: Sample, launch: Launch): Promise<void> {
  const pair = new Pair(sample, launch);
  const held = await failOver(pair);
  const config = join(sample.folder, 'b.hcl');
  const listenOn = (port: number) =>
    writeFileSync(config, readFileSync(config, 'utf8').replace(/(?<=cluster_address = ".*:)\d+/, `${port}`));
  await sample.stop('SIGTERM', 'b');
  listenOn(BEHIND_RELAY);
  await pair.start('b');
  const relay = await Relay.open(new Random(1), PORTS.b + 1);
  try {
    relay.forwardTo(BEHIND_RELAY);
    relay.both({ delayMs: 300 });
    const killed = assert.rejects(pair.rejoin(), /fetch failed/);
    await until('a has stored some differences', async () => {
      const status = await drStatus(pair.a).catch(() => undefined);
      return status?.merkle_sync_progress?.sync_progress > 0;
    });
    await sample.stop('SIGKILL', 'a');
    await killed;
  } finally {
    await relay.close();
  }
  await pair.close(held);
  listenOn(PORTS.b + 1);
}

/** An export has taken both clusters out of service. */
export async function writeExported(sample: Sample, launch: Launch): Promise<void> {
  const pair = new Pair(sample, launch);
  await pair.open();
  const held = { ...(await fill(pair)), reads: await pair.readAll(READS) };
  await pair.replicate();
  const { nonce } = (await pair.write('sys/export', await exportRequest())).data;
  await callPlain(pair.a, 'sys/export/update', '', 'PUT', { nonce, key: pair.key });
  await pair.write('sys/export/start', { nonce });
  await until('the data is read', async () => (await pair.read('sys/export')).state !== 'exporting');
  const headers = { 'x-vault-token': pair.root };
  await (await fetch(`${pair.a}/v1/sys/export/snapshot?nonce=${nonce}`, { headers })).bytes();
  await pair.write('sys/export/complete', { nonce });
  await assert.rejects(pair.read('secret/data/app'), /was exported/);
  await pair.close(held);
}

/** `b` has taken over automatically, 40 minutes into the hour of two tokens, and `a` is lost. */
export async function writeAssumedRenewals(sample: Sample, launch: Launch): Promise<void> {
  const clock = join(sample.folder, 'clock');
  writeFileSync(clock, '-2400');
  const pair = new Pair(sample, { ...launch, ...withClockOf(clock) });
  await pair.open(await sample.startWitness());
  const create = async (renewable: boolean) =>
    (await pair.write('auth/token/create', { policies: ['default'], ttl: '1h', renewable })).auth
      .client_token;
  const tokens = { renewable: await create(true), fixed: await create(false) };
  await pair.replicate();
  await sample.stop('SIGTERM', 'a');
  await sample.stop('SIGTERM', 'b');
  writeFileSync(clock, '+0');
  await Promise.all([pair.start('a'), pair.start('b')]);
  await follows(pair.a, pair.b);
  await pair.write(`${DR}/auto-failover`, { mode: 'on', delay: '10s' });
  await until('the pair is armed', async () => (await callPlain(pair.b, `${DR}/auto-failover`)).data.armed);
  await sample.stop('SIGKILL', 'a');
  pair.primary = 'b';
  await until('b has taken over', async () => {
    const reports = await pair.read(`${DR}/reports`).catch(() => undefined);
    return reports?.reports[0]?.state === 'done';
  });
  const { expire_time, ttl } = (await callPlain(pair.b, 'auth/token/lookup-self', tokens.renewable)).data;
  assert.ok(ttl > 3000, 'a renewal is assumed');
  const settings = await pair.read(`${DR}/auto-failover`);
  await pair.close({ tokens, expire_time, settings, time: Date.now() });
  for (const name of ['a', 'a.hcl', 'clock']) rmSync(join(sample.folder, name), { recursive: true });
}

/** Runs a drill and backups, loses writes in a crash of `a`, and fails over. `backups` has times, with the secret's value at each. */
async function failOver(pair: Pair): Promise<object> {
  const { folder } = pair.sample;
  for (const name of ['backups', 'plugins']) mkdirSync(join(folder, name));
  writeFileSync(join(folder, 'plugins', 'sample'), PLUGIN_SCRIPT, { mode: 0o755 });
  pair.sample.installPlugin();
  await pair.open(PLUGIN_SETTING);
  const held = { ...(await fill(pair)), lease: await fillPlugin(pair) };
  const revoked = {
    token: (await pair.write('auth/token/create')).auth.client_token,
    secret_id: (await pair.write('auth/approle/role/app/secret-id')).data.secret_id,
  };
  await pair.replicate();
  const drill = await runDrill(pair);
  const schedule = { storage_type: 'local', path_prefix: BACKUPS, interval: '876000h', verify_interval: 0 };
  await pair.write(`${DR}/backup/config/main`, schedule);
  await backUp(pair, 'in the full backup');
  const backups = [await backUp(pair, 'before the failover')];
  await follows(pair.a, pair.b);

  await pair.sample.stop('SIGKILL', 'b');
  await pair.write('auth/token/revoke', { token: revoked.token });
  await pair.write('auth/approle/role/app/secret-id/destroy', { secret_id: revoked.secret_id });
  await pair.write('secret/data/lost', { data: { value: 'lost' } });
  await pair.write('transit/keys/lost');
  const lostCiphertext = await encrypt(pair, 'lost');
  backups.push(await backUp(pair, 'only on the former primary'));
  await pair.sample.stop('SIGKILL', 'a');

  await pair.start('b');
  await callPlain(pair.b, `${DR}/failover`, '', 'PUT', { dr_operation_token: pair.operator });
  pair.primary = 'b';
  await callPlain(pair.b, 'auth/token/lookup-self', revoked.token);
  backups.push(await backUp(pair, 'after the failover'));
  const reads = await pair.readAll([...READS, ...PLUGIN_READS, `${DR}/backup/config/main`]);
  return { ...held, revoked, drill, backups, lostCiphertext, reads };
}

async function fill(pair: Pair): Promise<object> {
  const writes: readonly (readonly [string, object])[] = [
    ['sys/mounts/secret', { type: 'kv', options: { version: '2' } }],
    ['secret/data/app', { data: { value: 'pässword' } }],
    ['secret/data/constant', { data: { list: [1, 2.5, true, null] } }],
    ['secret/metadata/constant', { custom_metadata: { owner: 'ops' } }],
    ['sys/namespaces/team', {}],
    ['team/sys/mounts/kv', { type: 'kv' }],
    ['team/kv/who', { name: 'team' }],
    ['sys/policies/acl/app', { policy: 'path "secret/data/*" { capabilities = ["read"] }' }],
    ['sys/auth/userpass', { type: 'userpass' }],
    ['auth/userpass/users/ann', { password: 's3cret', token_policies: 'app' }],
    ['sys/auth/approle', { type: 'approle' }],
    ['auth/approle/role/app', { role_id: 'app', token_policies: 'app' }],
    ['auth/approle/role/app/custom-secret-id', { secret_id: 'kept' }],
    ['identity/entity', { name: 'ann', metadata: { team: 'x' } }],
    ['identity/group', { name: 'ops', policies: 'app' }],
    ['sys/mounts/transit', { type: 'transit' }],
    ['transit/keys/kept', {}],
    ['transit/keys/kept/rotate', {}],
    ['sys/mounts/pki', { type: 'pki', config: { max_lease_ttl: '876000h' } }],
    ['pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '876000h' }],
    ['pki/roles/web', { allowed_domains: 'example.com', allow_subdomains: true }],
  ];
  for (const [path, body] of writes) await pair.write(path, body);
  return { ciphertext: await encrypt(pair, 'kept') };
}

/** Returns the ID of a lease. */
async function fillPlugin(pair: Pair): Promise<string> {
  const file = { command: 'sample', sha256: hash('sha256', PLUGIN_SCRIPT) };
  await pair.write('sys/plugins/catalog/secret/sample', file);
  await pair.write('sys/mounts/plugin', { type: 'sample' });
  for (const path of ['keys/a', 'local/a']) await pair.write(`plugin/${path}`, { path });
  const { lease_id } = await pair.write('plugin/creds/app', { isLive: true });
  assert.deepEqual(await pair.read('plugin/creds/app'), { isLive: true });
  return lease_id;
}

/** The plaintext is the key's name. */
async function encrypt(pair: Pair, key: string): Promise<string> {
  return (await pair.write(`transit/encrypt/${key}`, { plaintext: btoa(key) })).data.ciphertext;
}

async function runDrill({ b, operator }: Pair): Promise<AnyJson> {
  const { id } = (await callPlain(b, `${DR}/drill/start`, '', 'PUT', { dr_operation_token: operator })).data;
  const { data } = await until('the drill has ended', () =>
    callPlain(b, `${DR}/drill/record/${id}`, operator).catch(() => undefined),
  );
  assert.equal(data.record.passed, true, JSON.stringify(data));
  return data;
}

/** Changes a secret, and waits for a backup that has the change. */
async function backUp(pair: Pair, value: string): Promise<{ readonly time: string; readonly value: string }> {
  await pair.write('secret/data/app', { data: { value } });
  const written = Date.now();
  await pair.write(`${DR}/backup/run/main`);
  const time = await until('the backup has the change', async () => {
    const [{ last_backup, running }] = (await pair.read(`${DR}/backup/status`)).backups;
    return running === null && Date.parse(last_backup) >= written && last_backup;
  });
  return { time, value };
}

/** Two single nodes of a release, and what their operator holds. */
class Pair {
  readonly sample: Sample;
  readonly #launch: Launch;
  /** The API addresses. */
  a = '';
  b = '';
  primary: 'a' | 'b' = 'a';
  key = '';
  root = '';
  operator = '';

  constructor(sample: Sample, launch: Launch) {
    this.sample = sample;
    this.#launch = launch;
  }

  /** Starts both nodes with `extraConfig`, and initializes `a`. */
  async open(extraConfig = ''): Promise<void> {
    for (const [name, port] of Object.entries(PORTS))
      this.sample.configure(name, port, `cluster_name = "${name}"\n${extraConfig}`);
    await Promise.all([this.start('a'), this.start('b')]);
    [this.key, this.root] = await initialize(this.a);
  }

  async start(name: 'a' | 'b'): Promise<void> {
    this[name] = await this.sample.start(name, this.#launch);
    if (this.key !== '') await callPlain(this[name], 'sys/unseal', '', 'PUT', { key: this.key });
  }

  /** Makes `b` the DR secondary. */
  async replicate(): Promise<void> {
    const policy = 'path "sys/replication/*" { capabilities = ["read", "update", "delete", "sudo"] }';
    await this.write('sys/policies/acl/operator', { policy });
    await this.write(`${DR}/primary/enable`);
    this.operator = await operatorToken(this.a, this.root);
    const [, root] = await initialize(this.b);
    await callPlain(this.b, `${DR}/secondary/enable`, root, 'PUT', {
      token: await this.#activationToken('b'),
    });
    await follows(this.a, this.b);
  }

  /** Starts `a` after a failover, and makes it follow `b`. */
  async rejoin(): Promise<void> {
    await this.start('a');
    await until('a is fenced', async () => (await drStatus(this.a)).fenced ?? undefined);
    const body = { dr_operation_token: this.operator, token: await this.#activationToken('a') };
    await callPlain(this.a, `${DR}/follow`, '', 'PUT', body);
  }

  write(path: string, body: object = {}): Promise<AnyJson> {
    return callPlain(this[this.primary], path, this.root, 'PUT', body);
  }

  async read(path: string): Promise<AnyJson> {
    return (await callPlain(this[this.primary], path, this.root)).data;
  }

  async readAll(paths: readonly string[]): Promise<object> {
    return Object.fromEntries(await Promise.all(paths.map(async (path) => [path, await this.read(path)])));
  }

  async close(held: object): Promise<void> {
    await this.sample.stop();
    const all = { keys: [this.key], token: this.root, ...held };
    writeFileSync(join(this.sample.folder, 'held.json'), JSON.stringify(all));
  }

  async #activationToken(id: string): Promise<string> {
    return (await this.write(`${DR}/primary/secondary-token`, { id })).wrap_info.token;
  }
}

/** Returns the only key share, and the root token. */
async function initialize(address: string): Promise<readonly [string, string]> {
  const { keys, root_token } = await callPlain(address, 'sys/init', '', 'PUT', {
    secret_shares: 1,
    secret_threshold: 1,
  });
  await callPlain(address, 'sys/unseal', '', 'PUT', { key: keys[0] });
  return [keys[0], root_token];
}
