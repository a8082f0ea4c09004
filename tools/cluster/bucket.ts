/** The S3 servers of other projects on loopback, and a proxy that makes one of them distant. */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { Agent, createServer, request } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { CreateBucketCommand, PutObjectLockConfigurationCommand } from '@aws-sdk/client-s3';
import type { Destination } from '@holdfast/core/backup/deps';
import { DEFAULTS, type GivenSettings, mergeSettings } from '@holdfast/core/backup/settings';
import { Bucket } from '@holdfast/server/backup/s3/bucket';
import { s3Client } from '@holdfast/server/backup/s3/client';
import { needMinio, needSeaweedFs } from '../need.ts';
import { Daemon } from './daemon.ts';
import { freePort } from './ports.ts';
import { type Cleanup, Workspace } from './workspace.ts';

export const STORES = ['MinIO', 'SeaweedFS'] as const;

/** A round trip to another region, and the time that S3 documents for a request, ms. */
const [ROUND_TRIP_MS, REQUEST_MS] = [80, 100];
export const KEYS = { aws_access_key_id: 'holdfast', aws_secret_access_key: 'key-of-the-test-bucket' };
const UPLOADS_AT_ONCE = 8;

export type DistantBucket = {
  /** The settings of a backup that reach it through the proxy. */
  readonly settings: GivenSettings;
  /** The same for `-from` and `-to` of the CLI. */
  readonly url: string;
  readonly env: Readonly<Record<string, string>>;
  /** The bucket without the proxy. */
  readonly near: Destination;
  /** The method of each request through the proxy; a listing counts as LIST. */
  readonly requests: string[];
  /** While this is set, the proxy answers as S3 does for credentials without that permission. */
  deniesDeletes: boolean;
  upload(files: Iterable<readonly [string, Uint8Array]>): Promise<void>;
};

/** Starts `store` with one bucket that has Object Lock, and so keeps versions. */
export async function startBucket(t: Cleanup, store: (typeof STORES)[number]): Promise<DistantBucket> {
  const workspace = new Workspace(t, 'bucket');
  const port = await freePort();
  const given = { ...KEYS, storage_type: 'aws-s3', aws_s3_bucket: 'backups', path_prefix: 'prod' };
  const direct = mergeSettings(DEFAULTS, { ...given, aws_s3_endpoint: `http://127.0.0.1:${port}` });
  const client = s3Client(direct, { maxAttempts: 1 });
  const near = new Bucket(direct, new AbortController().signal);
  const daemon = await (store === 'MinIO' ? minio : seaweedFs)(workspace, port);
  await daemon.start(() =>
    client.send(new CreateBucketCommand({ Bucket: 'backups', ObjectLockEnabledForBucket: true })),
  );
  const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 31 } } as const;
  const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const;
  await client.send(new PutObjectLockConfigurationCommand({ Bucket: 'backups', ObjectLockConfiguration }));
  const endpoint = `http://127.0.0.1:${await freePort()}`;
  const bucket: DistantBucket = {
    settings: { ...given, aws_s3_endpoint: endpoint },
    url: 's3://backups/prod',
    env: {
      AWS_ENDPOINT_URL_S3: endpoint,
      AWS_ACCESS_KEY_ID: KEYS.aws_access_key_id,
      AWS_SECRET_ACCESS_KEY: KEYS.aws_secret_access_key,
      AWS_SESSION_TOKEN: '',
    },
    near,
    requests: [],
    deniesDeletes: false,
    async upload(files) {
      const left = Iterator.from([...files]);
      const uploadAll = async () => {
        for (const [name, content] of left)
          await near.put(name, { length: content.length, bytes: [content] });
      };
      await Promise.all(Array.from({ length: UPLOADS_AT_ONCE }, uploadAll));
    },
  };
  await serveFromAfar(workspace, bucket, Number(new URL(endpoint).port), port);
  return bucket;
}

/** With certificates in `.minio/certs` of the workspace, it serves TLS. */
export async function minio(workspace: Workspace, port: number, host = '127.0.0.1'): Promise<Daemon> {
  const data = join(workspace.folder, 'data');
  mkdirSync(data);
  const env = {
    HOME: workspace.folder,
    MINIO_ROOT_USER: KEYS.aws_access_key_id,
    MINIO_ROOT_PASSWORD: KEYS.aws_secret_access_key,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
  };
  return new Daemon(workspace, [needMinio(), 'server', '--quiet', `--address=${host}:${port}`, data], {
    env,
  });
}

async function seaweedFs(workspace: Workspace, port: number): Promise<Daemon> {
  const flags = [
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    '-s3',
    '-s3.port.iceberg=0',
  ];
  for (const part of ['master', 'volume', 'filer', 's3'])
    flags.push(
      `-${part}.port=${part === 's3' ? port : await freePort()}`,
      `-${part}.port.grpc=${await freePort()}`,
    );
  const env = {
    HOME: workspace.folder,
    AWS_ACCESS_KEY_ID: KEYS.aws_access_key_id,
    AWS_SECRET_ACCESS_KEY: KEYS.aws_secret_access_key,
  };
  const sizes = ['-master.volumeSizeLimitMB=256', '-volume.max=32'];
  const command = [needSeaweedFs(), 'server', `-dir=${workspace.folder}`, ...flags, ...sizes];
  return new Daemon(workspace, command, { env, cwd: workspace.folder });
}

/** Delays each request as the distance does, and the first one of a connection also by the handshakes of TCP and TLS. */
async function serveFromAfar(t: Cleanup, bucket: DistantBucket, port: number, target: number): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  const known = new WeakSet<object>();
  const server = createServer(async (incoming, response) => {
    const { method = '', url: path = '', headers, socket } = incoming;
    bucket.requests.push(/[?&](?:list-type|versions)\b/.test(path) ? 'LIST' : method);
    const delayMs = REQUEST_MS + ROUND_TRIP_MS * (known.has(socket) ? 1 : 3);
    known.add(socket);
    const [body] = await Promise.all([buffer(incoming).catch(() => undefined), pause(delayMs)]);
    if (body === undefined) return;
    if (method === 'DELETE' && bucket.deniesDeletes) {
      response.writeHead(403).end('<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>');
      return;
    }
    request({ host: '127.0.0.1', port: target, method, path, headers, agent }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    })
      .on('error', () => response.destroy())
      .end(body);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.after(async () => {
    server.close().closeAllConnections();
    agent.destroy();
  });
}
