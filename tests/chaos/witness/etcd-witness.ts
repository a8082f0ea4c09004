/** An etcd on a host of its own. Of its record (docs/formats/witness.md) the tests read only the holder, the claims and the position. */
import type { TlsFiles } from '../../../tools/cluster/certificates.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import type { Lan } from '../namespaces.ts';
import type { World } from '../world.ts';

export type Tenure = {
  readonly holder: string;
  readonly claims: readonly unknown[];
  readonly required: unknown;
};

export const WITNESS_HOST = 'wit';
const WRITE_MS_MAX = 120_000;
const EVERY_KEY = { key: btoa('\0'), range_end: btoa('\0') };

export class EtcdWitness {
  readonly hosts: readonly string[] = [WITNESS_HOST];
  readonly stanza: string;
  readonly #address: string;
  readonly #daemon: Daemon;

  /** With `tls` the servers use a second port. */
  constructor(world: World, lan: Lan, program: string, tls?: TlsFiles) {
    this.#address = `http://${lan.address(WITNESS_HOST)}:2379`;
    const secure = `https://${lan.address(WITNESS_HOST)}:2378`;
    const settings = tls
      ? `address = "${secure}"\n  tls_ca_file = "${tls.caFile}"`
      : `address = "${this.#address}"`;
    this.stanza = `witness "etcd" {\n  ${settings}\n}`;
    this.#daemon = new Daemon(world, [
      ...lan.enter(WITNESS_HOST),
      program,
      `--data-dir=${world.folder('witness')}`,
      `--listen-client-urls=${tls ? [this.#address, secure] : this.#address}`,
      `--advertise-client-urls=${tls ? secure : this.#address}`,
      ...(tls ? [`--cert-file=${tls.certFile}`, `--key-file=${tls.keyFile}`] : []),
      '--listen-peer-urls=http://127.0.0.1:2380',
    ]);
  }

  async start(): Promise<void> {
    await this.#daemon.start(async () => (await fetch(`${this.#address}/health`)).ok);
  }

  kill(): Promise<void> {
    return this.#daemon.kill();
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    if (this.#daemon.pid !== undefined) process.kill(this.#daemon.pid, signal);
  }

  async tenure(): Promise<Tenure> {
    const response = await fetch(`${this.#address}/v3/kv/range`, {
      method: 'POST',
      body: JSON.stringify(EVERY_KEY),
    });
    const text = await response.text();
    const [record] = recordsIn(text);
    if (record === undefined) throw new Error(`the witness has no record: ${text}`);
    return record;
  }

  /** Resolves at the next write of a record with a claim, about when its writer gets the response. */
  async nextClaim(): Promise<void> {
    const { body } = await fetch(`${this.#address}/v3/watch`, {
      method: 'POST',
      body: JSON.stringify({ create_request: EVERY_KEY }),
      signal: AbortSignal.timeout(WRITE_MS_MAX),
    });
    let text = '';
    for await (const chunk of body ?? []) {
      text += Buffer.from(chunk).toString();
      if (recordsIn(text).some(({ claims }) => claims.length > 0)) return;
    }
    throw new Error(`the witness ended the watch: ${text}`);
  }
}

/** `text` is etcd's JSON, of which the end may be missing. */
function recordsIn(text: string): readonly Tenure[] {
  return [...text.matchAll(/"value":\s*"([^"]*)"/g)].flatMap(([, value = '']) => {
    const [label, json = ''] = atob(value).split('\n');
    return label === 'holdfast witness v1' ? [JSON.parse(json)] : [];
  });
}
