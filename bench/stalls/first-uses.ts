/** Requests that load a library. The databases are real; the bucket keeps one file. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { generateKey } from 'openpgp';
import { DATABASES } from '../../tests/proof/databases/servers.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import type { Client } from '../rig/client.ts';
import type { Case } from './cases.ts';

export function firstUseCases(cleanup: AsyncDisposableStack): readonly Case[] {
  return [
    { name: 'first page of the UI', run: (client) => client.call('GET', '/ui/') },
    firstPost('QR code, of the largest size', 'totp/keys/large', async (client) => {
      await client.call('POST', 'sys/mounts/totp', { type: 'totp' });
      return { generate: true, issuer: 'Shop', account_name: 'a'.repeat(254), key_size: 128, qr_size: 2048 };
    }),
    ...Object.entries(DATABASES).map(([kind, start]) =>
      firstPost(`login to ${kind}, over TLS`, `${kind}/config/main`, async (client) => {
        const { config, overTls, tls, addUser } = await start({ after: (end) => cleanup.defer(end) });
        await client.call('POST', `sys/mounts/${kind}`, { type: 'database' });
        return { ...config, ...overTls(readFileSync(tls.caFile, 'utf8')), ...(await addUser('engine')) };
      }),
    ),
    firstPost('schedule with CRON_TZ', 'scheduled/config/main', async (client) => {
      await client.call('POST', 'sys/mounts/scheduled', { type: 'database' });
      return {
        ...{ plugin_name: 'redis-database-plugin', host: '127.0.0.1', port: await freePort() },
        ...{
          username: 'engine',
          password: 'unused',
          verify_connection: false,
          disable_automated_rotation: true,
        },
        rotation_schedule: 'CRON_TZ=Europe/Berlin 0 3 * * SAT',
      };
    }),
    firstPost('PGP key', 'sys/generate-root/attempt', async () => ({
      pgp_key: (await generateKey({ userIDs: [{ name: 'Operator' }] })).publicKey,
    })),
    bucketCase(cleanup),
  ];
}

function firstPost(what: string, path: string, bodyFor: (client: Client) => Promise<object>): Case {
  let body: object;
  return {
    name: `first ${what}`,
    prepare: async (client) => {
      body = await bodyFor(client);
    },
    run: (client) => client.call('POST', path, body),
  };
}

function bucketCase(cleanup: AsyncDisposableStack): Case {
  const path = 'sys/storage/raft/snapshot-auto/config/bucket';
  const configure = firstPost('call to S3', path, async () => {
    let file = { key: '', bytes: Buffer.alloc(0) };
    const port = await freePort();
    const bucket = createServer(async (request, response) => {
      const { method, url = '' } = request;
      if (method === 'PUT') file = { key: url.replace('/backups/', ''), bytes: await buffer(request) };
      const entry = `<Contents><Key>${file.key}</Key><Size>${file.bytes.length}</Size></Contents>`;
      if (url.includes('list-type')) response.end(`<ListBucketResult>${entry}</ListBucketResult>`);
      else response.end(method === 'GET' ? file.bytes : '');
    });
    await once(cleanup.use(bucket).listen(port, '127.0.0.1'), 'listening');
    return {
      ...{ storage_type: 'aws-s3', aws_s3_endpoint: `http://127.0.0.1:${port}`, aws_s3_bucket: 'backups' },
      ...{ aws_access_key_id: 'id', aws_secret_access_key: 'secret', path_prefix: 'stalls', interval: '24h' },
    };
  });
  return { ...configure, run: (client) => configure.run(client).then(() => client.call('DELETE', path)) };
}
