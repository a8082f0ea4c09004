/** The examples of initialization, Raft, backups and DR replication. Each waits for the state that it shows. */

import { ON_CALL, ON_CALL_POLICY, ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { DR, type Site } from '../../../tools/cluster/builder.ts';
import { activeOf, until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { decodeModern } from '../../../tools/cluster/site.ts';
import type { Show } from './recorder.ts';

const OPEN = { token: null };

export async function initialization(show: Show, site: Site): Promise<void> {
  await show('Ask whether the cluster is initialized.', 'GET sys/init', null, OPEN);
  const init = await show(
    'Initialize a cluster. The key shares and the root token are returned only this once.',
    'POST sys/init',
    { secret_shares: 3, secret_threshold: 2 },
    OPEN,
  );
  Object.assign(site, { keys: init.keys_base64, rootToken: init.root_token, threshold: 2 });
  await show(
    'Submit a key share. Repeat with other shares until `sealed` is false.',
    'POST sys/unseal',
    { key: '$KEY_SHARE' },
    { ...OPEN, set: { KEY_SHARE: init.keys_base64[0] } },
  );
  await site.must('POST', 'sys/unseal', { key: site.keys[1] });
  await activeOf([site]);
  await show('Read the status of an unsealed node.', 'GET sys/seal-status', null, OPEN);
  await show('Check the active node of a cluster without replication.', 'GET sys/health', null, OPEN);
  await show('Find the active node.', 'GET sys/leader', null, OPEN);
}

export async function raft(show: Show, site: Site): Promise<void> {
  const state = 'sys/storage/raft/autopilot/state';
  await until('autopilot is healthy', async () => (await site.call('GET', state)).json.data?.healthy);
  await show('List the nodes. This cluster has one.', 'GET sys/storage/raft/configuration');
  await show('Check the nodes. `failure_tolerance` is how many the cluster can lose.', `GET ${state}`);
  await show('Save a snapshot to the file `backup.snap`.', 'GET sys/storage/raft/snapshot', null, {
    flags: '--fail --output backup.snap',
  });
}

export async function backups(show: Show, site: Site, directory: string): Promise<void> {
  const config = `${DR}/backup/config/nightly`;
  await show(
    'Schedule backups to a directory that all nodes share.',
    `POST ${config}`,
    { storage_type: 'local', path_prefix: '$BACKUP_DIRECTORY', increment_interval: '15m' },
    { set: { BACKUP_DIRECTORY: directory } },
  );
  await show('Read the settings.', `GET ${config}`);
  const idle = () =>
    until('the backup is verified', async () => {
      const [backup] = (await site.read(`${DR}/backup/status`)).backups;
      return backup.last_verified !== '' && backup.running === null && backup.tasks.length === 0;
    });
  await idle();
  await show('Read the status after the first backup and its restore test.', `GET ${DR}/backup/status`);
  const started = { elide: { next_full: 0, running: 0, tasks: 0, proof: 0, recovery_window: 0 } };
  await show('Start a restore test of the latest backup.', `POST ${DR}/backup/verify/nightly`, null, started);
  await idle();
  await show('Start a full backup.', `POST ${DR}/backup/run/nightly`, { full: true }, started);
  await idle();
  await show('Delete the schedule.', `DELETE ${config}`);
}

export async function replication(onA: Show, a: Site, onB: Show, b: Site): Promise<void> {
  await onA('Enable a cluster as the DR primary.', `POST ${DR}/primary/enable`);
  await activeOf([a]);
  const { wrap_info } = await onA(
    'On the primary, create an activation token. It is returned in `wrap_info.token`.',
    `POST ${DR}/primary/secondary-token`,
    { id: 'dublin' },
  );
  const activation = { token: '$ACTIVATION_TOKEN', ca_file: '$CA_FILE' };
  await onB(
    "Enable a cluster as a DR secondary, which **replaces all its data**. `CA_FILE` is the path of the primary's CA certificate on this server.",
    `POST ${DR}/secondary/enable`,
    activation,
    { set: { ACTIVATION_TOKEN: wrap_info.token, CA_FILE: a.node.tls.caFile } },
  );
  await settled(a, b.useKeysOf(a));
  await until('the clusters have compared their Merkle roots', async () => {
    const { verdict, durability_mode } = await b.drStatus();
    return (
      durability_mode?.mode === 'semi-sync' &&
      verdict.checks.some(({ name, state }: AnyJson) => name === 'equality' && state === 'go')
    );
  });
  await onB(
    'Read the status of a DR secondary. It is replicating when `state` is `stream-wals`.',
    `GET ${DR}/status`,
    null,
    { ...OPEN, elide: { commands: 1, verdict: 0, checks: 0 } },
  );
  await onB(
    'Ask a DR secondary whether it is ready for a failover. `can_take_over` is the answer. A `state` of `go`, `warn` or `stop` means pass, warn or fail.',
    `GET ${DR}/readiness`,
    null,
    { ...OPEN, elide: { checks: 4 } },
  );

  const ceremony = `${DR}/secondary/generate-operation-token`;
  const { nonce, otp } = await onB(
    'On the DR secondary, start generating a DR operation token. Keep `nonce` and `otp`.',
    `POST ${ceremony}/attempt`,
    null,
    OPEN,
  );
  await b.must('POST', `${ceremony}/update`, { key: b.keys[1], nonce }, { token: '' });
  const { encoded_token } = await onB(
    "Submit the last of the required key shares. Decode `encoded_token` with the attempt's `otp`, using [`operator generate-root`](../cli/operator.md#operator-generate-root).",
    `POST ${ceremony}/update`,
    { key: '$KEY_SHARE', nonce: '$NONCE' },
    { ...OPEN, set: { NONCE: nonce } },
  );
  const batch = await batchToken(a);
  await settled(a, b);
  await onA('Demote the primary, which then stops serving clients.', `POST ${DR}/primary/demote`);
  const operation = { dr_operation_token: '$DR_TOKEN' };
  await onB(
    'Promote a DR secondary whose primary has been demoted.',
    `POST ${DR}/secondary/promote`,
    operation,
    { ...OPEN, set: { DR_TOKEN: decodeModern(encoded_token, otp) } },
  );
  await activeOf([b]);
  await onA(
    'Point the demoted cluster at the new primary, with an activation token from there.',
    `POST ${DR}/secondary/update-primary`,
    { ...operation, ...activation },
    { ...OPEN, set: { DR_TOKEN: batch, ACTIVATION_TOKEN: await b.activationToken('frankfurt') } },
  );
  await settled(b, a);

  const workflow = { token: 'DR_TOKEN' };
  await onA(
    'On the DR secondary `frankfurt`, swap roles with the primary.',
    `POST ${DR}/switchover`,
    { cluster: 'frankfurt' },
    { ...workflow, elide: { next: 1 } },
  );
  await settled(a, b);
  await a.stop('SIGKILL');
  await until('the link is down', async () => (await b.drStatus()).connection_state !== 'ready');
  await onB(
    'Fail over to the DR secondary `dublin` after the loss of its primary.',
    `POST ${DR}/failover`,
    { cluster: 'dublin' },
    workflow,
  );
  await a.restart();
  await until('the former primary is fenced', async () => (await a.drStatus()).role === 'fenced');
  await onA(
    'Rejoin the fenced former primary `frankfurt`. `VAULT_TOKEN` is a token of the new primary.',
    `POST ${DR}/follow`,
    { cluster: 'frankfurt', primary_token: '$VAULT_TOKEN', ca_file: '$CA_FILE' },
    { ...workflow, elide: { missing: 0, next: 0 } },
  );
  await settled(b, a);
  await onB('Stop replicating to a DR secondary.', `POST ${DR}/primary/revoke-secondary`, {
    id: 'frankfurt',
  });
  await onB('Disable DR replication on the primary.', `POST ${DR}/primary/disable`);
  await activeOf([b]);
  await onB('Seal the active node.', 'POST sys/seal');
}

async function batchToken(site: Site): Promise<string> {
  await site.putPolicy(ON_CALL, ON_CALL_POLICY);
  await site.must('POST', `auth/token/roles/${ON_CALL}`, ON_CALL_ROLE);
  return (await site.must('POST', `auth/token/create/${ON_CALL}`, {})).auth.client_token;
}
