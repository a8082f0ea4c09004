/** Operator commands that traverse all stored entries. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import type { Client } from '../rig/client.ts';
import { secretName, secretPath } from '../rig/secrets.ts';
import type { Case } from './cases.ts';

const DR = 'sys/replication/dr';
const BACKUP = `${DR}/backup`;
const LOADED = 'sys/storage/raft/snapshot-load';
const COMMAND_MS_MAX = 30 * 60_000;

export function wholeStoreCases(cleanup: AsyncDisposableStack): readonly Case[] {
  let snapshot: Buffer;
  const backupEnds = (client: Client) =>
    shows(client, `${BACKUP}/status`, ({ backups: [{ running, last_error }] }) => {
      if (last_error !== '') throw new Error(last_error);
      return running === null;
    });
  return [
    {
      name: 'store: a search finds nothing',
      async run(client) {
        for (let after = ''; after !== null;)
          after = (await client.json('GET', `sys/search?${new URLSearchParams({ query: 'none', after })}`))
            .data.next;
      },
    },
    {
      name: 'store: a full backup is written',
      prepare(client) {
        const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'holdfast-stalls-')));
        const settings = { path_prefix: path, increment_interval: 0, verify_interval: 0 };
        return client.call('POST', `${BACKUP}/config/stalls`, settings);
      },
      run: (client) => client.call('POST', `${BACKUP}/run/stalls`).then(() => backupEnds(client)),
    },
    {
      name: 'store: the backup is proved',
      run: (client) => client.call('POST', `${BACKUP}/verify/stalls`).then(() => backupEnds(client)),
    },
    ...recoveryCases(),
    {
      name: 'store: a snapshot is saved',
      run: async (client) => {
        snapshot = await client.call('GET', 'sys/storage/raft/snapshot');
      },
    },
    {
      name: 'store: the snapshot is restored',
      run: (client) => client.call('POST', 'sys/storage/raft/snapshot', snapshot),
    },
    // The server deletes the old data for a long time after a restore, so the cases from here on include that.
    {
      name: 'store: replication begins, with its first certificates',
      run: (client) => client.call('POST', `${DR}/primary/enable`, {}),
    },
    {
      name: 'store: the data is checked against the sync index',
      run: (client) => client.call('POST', 'sys/replication/merkle-check', {}),
    },
    {
      name: 'store: the sync index is rebuilt',
      async run(client) {
        await client.call('POST', `${DR}/reindex`, {});
        await shows(client, `${DR}/status`, (status) => status.reindex_in_progress !== true);
      },
    },
    {
      name: 'store: the mount of all secrets is removed',
      run: (client) => client.call('DELETE', 'sys/mounts/secret'),
    },
  ];
}

function recoveryCases(): readonly Case[] {
  let snapshot_id: string;
  const recover = async (client: Client, more: object): Promise<string> => {
    const body = { snapshot_id, path: 'secret/', to: 'recovered/', ...more };
    const { id } = (await client.json('POST', 'sys/recovery/recover', body)).data;
    await shows(client, `sys/recovery/status/${id}`, ({ state, error }) => {
      if (state === 'failed') throw new Error(error);
      return state === 'done';
    });
    return id;
  };
  return [
    {
      name: 'store: the backup is loaded',
      async run(client) {
        ({ snapshot_id } = (await client.json('POST', `${BACKUP}/load`, {})).data);
        await shows(client, `${LOADED}/${snapshot_id}`, ({ status, error }) => {
          if (status === 'error') throw new Error(error);
          return status === 'ready';
        });
      },
    },
    {
      name: 'store: the changes since the backup are listed',
      prepare: (client) => client.call('DELETE', `secret/metadata/${secretName(0, 'flat')}`),
      async run(client) {
        let cursor = '';
        do {
          const query = new URLSearchParams({ snapshot_id, cursor });
          cursor = (await client.json('GET', `sys/recovery/changes?${query}`)).data.next;
        } while (cursor !== '');
      },
    },
    {
      name: 'store: a secret is recovered from the backup',
      run: (client) => client.call('PUT', `${secretPath(0, 'flat')}?recover_snapshot_id=${snapshot_id}`),
    },
    {
      name: 'store: the mount of all secrets is recovered from the backup',
      run: async (client) => recover(client, { plan_id: await recover(client, { dry_run: true }) }),
    },
    {
      name: 'store: the backup is unloaded, and the recovered mount removed',
      async run(client) {
        await client.call('DELETE', `${LOADED}/${snapshot_id}`);
        await client.call('DELETE', 'sys/mounts/recovered');
      },
    },
  ];
}

function shows(client: Client, path: string, holds: (data: AnyJson) => boolean): Promise<unknown> {
  return until(
    `the end in ${path}`,
    async () => holds((await client.json('GET', path)).data),
    COMMAND_MS_MAX,
  );
}
