/** The API steps of an export, into the snapshot of a generated empty Vault. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import { buffer } from 'node:stream/consumers';
import type { ExportStatus } from '@holdfast/api/export-status';
import { toHex } from '@holdfast/core/base/bytes';
import { openSource } from '@holdfast/core/convert/source/open';
import type { OpenSource } from '@holdfast/core/convert/source/open-source';
import { receiveSnapshot } from '@holdfast/core/convert/source/snapshot';
import { memoryFile, type TestVault } from '@holdfast/core/convert/source/testing/vault';
import { emptyVault, TARGET_PLUGINS } from '@holdfast/core/testing/convert/exported';
import { archiveFile } from '../../server/src/snapshot/open.ts';
import { packSnapshot } from '../../server/src/snapshot/pack.ts';
import { systemEnv } from '../../server/src/testing/system-env.ts';
import type { Site } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';

const env = systemEnv();

/** The body of the request that begins an export to `target`, accepting losses. */
export async function exportRequest(target: TestVault = emptyVault(env)): Promise<object> {
  const file = await packSnapshot({ ...(await target.archive()), isForeign: true }, undefined);
  return {
    target_address: 'https://vault.test:8200',
    target_snapshot: (await buffer(file.bytes)).toString('base64'),
    target_keys: target.shares.map(toHex),
    target_plugins: TARGET_PLUGINS,
    partial: true,
  };
}

export class ExportSteps {
  readonly nonce: string;
  readonly #site: Site;
  readonly #token: string;
  readonly #target: TestVault;

  private constructor(site: Site, token: string, target: TestVault, nonce: string) {
    this.nonce = nonce;
    this.#site = site;
    this.#token = token;
    this.#target = target;
  }

  /** Runs an export up to the state `ready`, accepting losses. */
  static async read(
    site: Site,
    token: string = site.rootToken,
    { keys, threshold }: Pick<Site, 'keys' | 'threshold'> = site,
  ): Promise<ExportSteps> {
    const target = emptyVault(env);
    const { nonce } = (await site.must('PUT', 'sys/export', await exportRequest(target), { token })).data;
    for (const key of keys.slice(0, threshold))
      await site.must('PUT', 'sys/export/update', { nonce, key }, { token: '' });
    await site.must('PUT', 'sys/export/start', { nonce }, { token });
    const steps = new ExportSteps(site, token, target, nonce);
    await until('the export has read the data', async () => (await steps.status()).state !== 'exporting');
    const { state, message, report } = await steps.status();
    assert.equal(state, 'ready', `${message} ${JSON.stringify(report?.blockers)}`);
    return steps;
  }

  async status(): Promise<ExportStatus> {
    return (await this.#site.must('GET', 'sys/export', undefined, { token: this.#token })).data;
  }

  /** The snapshot, opened as the target would. */
  async download(): Promise<OpenSource> {
    const { address, tls } = this.#site.node;
    const request = get(`${address}/v1/sys/export/snapshot?nonce=${this.nonce}`, {
      ca: readFileSync(tls.caFile),
      headers: { 'x-vault-token': this.#token },
    });
    const [response] = await once(request, 'response');
    assert.equal(response.statusCode, 200);
    const snapshot = await receiveSnapshot({ env, edge: { scratchFile: memoryFile } }, archiveFile(response));
    return openSource(env, snapshot, { unsealKey: this.#target.unsealKey });
  }

  async complete(): Promise<void> {
    await this.#site.must('PUT', 'sys/export/complete', { nonce: this.nonce }, { token: this.#token });
  }

  async cancel(force = false): Promise<void> {
    await this.#site.must('DELETE', `sys/export?force=${force}`, undefined, { token: this.#token });
  }
}
