/** The witness and the bucket of a deployment whose nodes share no directory and no loopback: etcd and MinIO, with TLS. */
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { startEtcd } from '../../../server/src/storage/etcd/testing/etcd-cluster.ts';
import { needBundledEtcd, needMinio } from '../../need.ts';
import { callApi } from '../api.ts';
import { KEYS, minio } from '../bucket.ts';
import { type TlsFiles, writeTlsFiles } from '../certificates.ts';
import type { Daemon } from '../daemon.ts';
import { type Cleanup, Workspace } from '../workspace.ts';

export type BackupFault = {
  /** A regular expression for the cause that the servers report. */
  readonly error: string;
  repair(): Promise<unknown>;
};

const [WITNESS_PORT, BUCKET_PORT] = [2379, 9000];

export function needThirdSite(): void {
  needBundledEtcd();
  needMinio();
}

export class ThirdSite {
  readonly backupLocation = 's3://backups/holdfast';
  /** The stanzas of the description. */
  readonly witness: string;
  readonly backup: string;
  /** What the operator's commands need to reach the bucket. */
  readonly variables: Readonly<Record<string, string>>;
  readonly #workspace: Workspace;
  readonly #host: string;
  readonly #endpoint: string;
  #bucket: Daemon | undefined;

  /** `host` is an address in a network namespace of the test. */
  constructor(t: Cleanup, host: string) {
    this.#workspace = new Workspace(t, 'third-site');
    this.#host = host;
    this.#endpoint = `https://${host}:${BUCKET_PORT}`;
    this.witness = `witness "etcd" { address = "https://${host}:${WITNESS_PORT}" }`;
    this.backup = `backup {
  to                    = "${this.backupLocation}"
  aws_s3_endpoint       = "${this.#endpoint}"
  aws_access_key_id     = "env://AWS_ACCESS_KEY_ID"
  aws_secret_access_key = "env://AWS_SECRET_ACCESS_KEY"
}`;
    this.variables = {
      AWS_ENDPOINT_URL_S3: this.#endpoint,
      AWS_ACCESS_KEY_ID: KEYS.aws_access_key_id,
      AWS_SECRET_ACCESS_KEY: KEYS.aws_secret_access_key,
      AWS_SESSION_TOKEN: '',
    };
  }

  /** The nodes trust `authority`, the CA of their deployment. */
  async start(authority: TlsFiles['authority']): Promise<void> {
    const { folder } = this.#workspace;
    const { certFile, keyFile } = await writeTlsFiles(folder, { hosts: [this.#host], authority });
    const etcd = await startEtcd(needBundledEtcd(), 1, [
      `--listen-client-urls=unix://client:0,https://${this.#host}:${WITNESS_PORT}`,
      ...[`--cert-file=${certFile}`, `--key-file=${keyFile}`],
    ]);
    this.#workspace.after(() => etcd.stop());

    const certificates = join(folder, '.minio', 'certs');
    mkdirSync(certificates, { recursive: true });
    copyFileSync(certFile, join(certificates, 'public.crt'));
    copyFileSync(keyFile, join(certificates, 'private.key'));
    this.#bucket = await minio(this.#workspace, BUCKET_PORT, this.#host);
    // MinIO takes each folder for a bucket.
    mkdirSync(join(folder, 'data', 'backups'));
    await this.#startBucket();
  }

  async stopBucket(): Promise<BackupFault> {
    await this.#bucket?.kill();
    return { error: '.*ECONNREFUSED', repair: () => this.#startBucket() };
  }

  async #startBucket(): Promise<void> {
    const client = { address: this.#endpoint, caFile: join(this.#workspace.folder, 'ca.pem') };
    await this.#bucket?.start(
      async () => (await callApi(client, 'GET', '/minio/health/cluster')).status === 200,
    );
  }
}
