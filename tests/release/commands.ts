/** The CLI on one cluster: a working example of the common commands, and each command of the release with wrong arguments. */
import { writeFileSync } from 'node:fs';
import { Client } from './client.ts';
import type { Comparison } from './comparison.ts';
import type { Program } from './program.ts';
import type { Side } from './side.ts';

const EXAMPLES = `
secrets enable -path=secret kv-v2
secrets enable -path=plain kv
secrets enable pki
secrets tune -max-lease-ttl=1h plain
auth enable userpass
auth tune -default-lease-ttl=1h userpass
audit enable file file_path=$folder/audit.log
policy fmt $folder/admin.hcl
policy write admin $folder/admin.hcl
write auth/userpass/users/ann password=secret policies=admin
login -no-store -method=userpass username=ann password=secret
write plain/app a=1
write pki/root/generate/internal common_name=root key_type=ec
kv put secret/app a=1
kv put -format=json secret/app a=2
kv patch secret/app b=2
kv rollback -version=1 secret/app
kv delete -versions=1 secret/app
kv undelete -versions=1 secret/app
kv destroy -versions=2 secret/app
kv metadata put -max-versions=9 secret/app
kv metadata patch -custom-metadata=a=b secret/app
namespace create team
namespace patch -custom-metadata=a=b team
namespace lock team
namespace unlock team
token create -policy=admin
token create -wrap-ttl=1h
token renew $token
unwrap $wrapping
operator rotate
operator generate-root -init
operator generate-root -cancel
operator rekey -init -key-shares=1 -key-threshold=1
operator rekey -cancel
operator raft snapshot save $folder/first.snap
operator dr backup configure -to=$folder/backups nightly
operator dr backup run
operator dr backup verify
operator dr backup verify -format=json
operator dr backup restore -dry-run
operator dr backup restore -dry-run -format=json`;

/** Commands without effects, with their arguments after a colon. */
const VIEWS = `
status
version-history
audit list -detailed
auth list
auth list -detailed
secrets list
secrets list -detailed
plugin list
policy list
policy read: admin
read: plain/app
list: plain
kv get: secret/app
kv get: secret/absent
kv list: secret
kv metadata get: secret/app
kv search: app
namespace list
namespace lookup: team
token lookup: $token
token capabilities: secret/app
pki health-check: pki
pki verify-sign: pki/issuer/default pki/issuer/default
operator key-status
operator members
operator rekey -status
operator generate-root -status
operator raft list-peers
operator raft autopilot state
operator raft autopilot get-config
operator raft snapshot inspect: $folder/first.snap
operator dr backup status
operator dr backup list
read: sys/replication/dr/backup/config/nightly
read: sys/storage/raft/snapshot-auto/status/nightly`;

/** These start a server or another program, take an address or write a file, never end, or would end the run. */
const NOT_SWEPT =
  /^(?:server|ssh.*|events subscribe|.* doctor|operator (?:seal|step-down|diagnose|rotate-root|raft join|raft snapshot save))$/;

export function sweptCommands({ commands }: Program): readonly string[] {
  return commands.filter(({ name, group }) => !group && !NOT_SWEPT.test(name)).map(({ name }) => name);
}

export async function compareCommands(comparison: Comparison<Side>, release: Program): Promise<void> {
  const stage = (name: string) => new Client(comparison, 'a', name);
  for (const name of sweptCommands(release)) {
    for (const args of ['', ' absent', ' absent absent absent']) await stage('arguments').run(name + args);
  }
  await stage('arguments').mustRun('namespace delete absent');

  const policy = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
  await comparison.onBoth(async ({ kept }) => writeFileSync(`${kept.get('folder')}/admin.hcl`, policy));
  const client = stage('example');
  await client.mustRun('token create -format=json -ttl=1h', { token: 'auth.client_token' });
  await client.mustRun('token create -format=json -wrap-ttl=1h', { wrapping: 'wrap_info.token' });
  for (const line of EXAMPLES.trim().split('\n')) await client.mustRun(line);
  for (const line of VIEWS.trim().split('\n')) {
    const [command = '', args] = line.split(': ');
    await client.show(command, args);
  }
  await recovery(stage('recovery'));
}

async function recovery(client: Client): Promise<void> {
  await client.mustRun('operator raft snapshot load -format=json $folder/first.snap', {
    snapshot: 'data.snapshot_id',
  });
  await client.mustRun('kv metadata delete secret/app');
  await client.mustRun('delete plain/app');
  await client.show('kv get', '-snapshot-id=$snapshot secret/app');
  await client.show('operator dr backup changes', '-snapshot-id=$snapshot');
  await client.post('plain/app?recover_snapshot_id=$snapshot');
  await client.mustRun('recover -snapshot-id=$snapshot secret/data/app');
  await client.mustRun('secrets disable plain');
  await client.show('operator dr deleted');
  await client.show('recover', '-dry-run -snapshot-id=$snapshot plain/');
  await client.mustRun('recover -yes -snapshot-id=$snapshot plain/');
  await client.mustRun('operator raft snapshot unload $snapshot');

  // The merge of two entities cannot be undone.
  await client.post('identity/entity', { name: 'merged' }, { merged: 'data.id' });
  await client.post('identity/entity', { name: 'heir' }, { heir: 'data.id' });
  await client.mustRun('operator raft snapshot save $folder/entities.snap');
  await client.mustRun('operator raft snapshot load -format=json $folder/entities.snap', {
    snapshot: 'data.snapshot_id',
  });
  await client.post('identity/entity/merge', { from_entity_ids: '$merged', to_entity_id: '$heir' });
  await client.run('recover -yes -snapshot-id=$snapshot identity/');
  await client.mustRun('operator raft snapshot unload $snapshot');
}
