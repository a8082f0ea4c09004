/** A logged-in operator disables and recovers mounts while a logged-in application writes through every node. */
import assert from 'node:assert/strict';
import type { Cleanup, Site } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { whileWriting } from '../writers.ts';
import type { Secrets } from './secrets.ts';

const POLICIES = {
  app: 'path "+/data/*" { capabilities = ["create", "update", "read"] }',
  operator: `
    path "sys/replication/dr/backup/load"  { capabilities = ["update", "sudo"] }
    path "sys/storage/raft/snapshot-load*" { capabilities = ["update", "read", "list", "delete"] }
    path "sys/recovery/*"                  { capabilities = ["read", "update", "delete"] }
    path "sys/mounts/*"                    { capabilities = ["create", "update", "delete", "recover", "sudo"] }`,
};
const PASSWORD = { password: 'correct horse' };
/** A recovery takes some seconds, and each write is read back. */
const REST_MS = 100;

export async function addUsers(site: Site): Promise<void> {
  await insist(site, 'sys/auth/userpass', { type: 'userpass' });
  for (const [name, policy] of Object.entries(POLICIES)) {
    await insist(site, `sys/policy/${name}`, { policy });
    await insist(site, `auth/userpass/users/${name}`, { ...PASSWORD, token_policies: name });
  }
}

export async function logIn(site: Site, user: keyof typeof POLICIES): Promise<string> {
  return (await insist(site, `auth/userpass/login/${user}`, PASSWORD)).auth.client_token;
}

/** All nodes of both clusters share the directory. */
export async function startBackups(t: Cleanup, site: Site): Promise<void> {
  const folder = scratchFolder(t, 'holdfast-backups-');
  await insist(site, 'sys/replication/dr/backup/config/shared', {
    path_prefix: folder,
    verify_interval: 0,
  });
  await site.command('operator', 'dr', 'backup', 'run');
}

/** Creates `mount`, and disables it under writes. Returns those that were acknowledged. */
export async function disableUnderWrites(cluster: Cluster, token: string, mount: string): Promise<Secrets> {
  const active = await cluster.serving();
  const operator = { token: await logIn(active, 'operator') };
  await active.must('POST', `sys/mounts/${mount}`, { type: 'kv-v2' }, operator);
  const disable = () => active.must('DELETE', `sys/mounts/${mount}`, undefined, operator);
  return secretsOf(mount, await whileWriting({ nodes: cluster.servers, token, mount }, disable));
}

/** Recovers `mount` through a standby node. Returns the writes to `secret/` that were acknowledged meanwhile. */
export async function recoverUnderWrites(cluster: Cluster, token: string, mount: string): Promise<Secrets> {
  const active = await cluster.serving();
  const standby = cluster.servers.find((site) => site !== active) ?? assert.fail();
  const operator = { token: await logIn(active, 'operator') };
  const recover = async () => {
    const { stdout, stderr } = await standby.cli(['recover', '-yes', `${mount}/`], operator);
    assert.match(stdout, /^Success! /m, stdout + stderr);
  };
  return secretsOf(
    'secret',
    await whileWriting({ nodes: cluster.servers, token, mount: 'secret', restMs: REST_MS }, recover),
  );
}

function secretsOf(mount: string, names: readonly string[]): Secrets {
  return new Map(names.map((name) => [`${mount}/data/${name}`, name]));
}
