/** An etcd on a host of its own. The tests see when its data changes, and never what it says. */
import { Daemon } from '../../acceptance/platforms/daemon.ts';
import type { Lan } from '../namespaces.ts';
import type { World } from '../world.ts';

export const WITNESS_HOST = 'wit';
const WRITE_MS_MAX = 120_000;

export class EtcdWitness {
  readonly hosts: readonly string[] = [WITNESS_HOST];
  readonly #address: string;
  readonly #daemon: Daemon;

  constructor(world: World, lan: Lan, program: string) {
    this.#address = `http://${lan.address(WITNESS_HOST)}:2379`;
    this.#daemon = new Daemon(world, [
      ...lan.enter(WITNESS_HOST),
      program,
      `--data-dir=${world.folder('witness')}`,
      `--listen-client-urls=${this.#address}`,
      `--advertise-client-urls=${this.#address}`,
      '--listen-peer-urls=http://127.0.0.1:2380',
    ]);
  }

  get stanza(): string {
    return `witness "etcd" {\n  address = "${this.#address}"\n}`;
  }

  start(): Promise<void> {
    return this.#daemon.start(async () => (await fetch(`${this.#address}/health`)).ok);
  }

  kill(): Promise<void> {
    return this.#daemon.kill();
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    if (this.#daemon.pid !== undefined) process.kill(this.#daemon.pid, signal);
  }

  /** Resolves at the next write of any key, about when its writer gets the response. */
  async nextWrite(): Promise<void> {
    const everyKey = btoa('\0');
    const { body } = await fetch(`${this.#address}/v3/watch`, {
      method: 'POST',
      body: JSON.stringify({ create_request: { key: everyKey, range_end: everyKey } }),
      signal: AbortSignal.timeout(WRITE_MS_MAX),
    });
    let text = '';
    for await (const chunk of body ?? []) {
      text += Buffer.from(chunk).toString();
      if (text.includes('"events"')) return;
    }
    throw new Error(`the witness ended the watch: ${text}`);
  }
}
