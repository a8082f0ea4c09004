/**
 * Keeps the signed reports at the destination of a backup, each in a file of its own, and fetches those that this cluster lacks.
 * So a rebuild to any time finds every report. The files are small, and are never deleted.
 */
import type { SignedReport } from '@holdfast/api/report';
import { type Bytes, concat, utf8 } from '../base/bytes.ts';
import { Mutex } from '../base/mutex.ts';
import { openSalted, SALT_BYTES, type SaltedKeys, sealSalted } from '../replication/link/salted-aead.ts';
import type { BackupDeps, Destination, StoredFile } from './deps.ts';
import { ancestryOf, currentBranch } from './history.ts';
import { listAll } from './listing.ts';

/** An input of the key derivation, and so part of the format. */
const LABEL = 'holdfast report file v1\n';
/** Twice the size of a storage entry. A larger file is no report. */
const FILE_BYTES_MAX = 2 * 1024 * 1024;

export class ReportFiles {
  readonly #deps: BackupDeps;
  readonly #filePrefix: string;
  readonly #destination: () => Promise<Destination>;
  readonly #lock = new Mutex();
  /** The digest of the reports when the destination was last compared with them. */
  #compared: string | undefined;

  constructor(deps: BackupDeps, filePrefix: string, destination: () => Promise<Destination>) {
    this.#deps = deps;
    this.#filePrefix = filePrefix;
    this.#destination = destination;
  }

  isDue(): boolean {
    return this.#compared !== this.#deps.replication.reports.digest();
  }

  /** Fetches and writes the missing reports. Unless `isForced`, it does so only if this cluster's have changed. */
  sync(isForced = false): Promise<void> {
    const { reports } = this.#deps.replication;
    return this.#lock.run(async () => {
      const digest = await reports.currentDigest();
      if (!isForced && digest === this.#compared) return;
      const destination = await this.#destination();
      const stored = await this.#adoptMissing(destination);
      for (const name of await reports.store.names()) {
        const report = stored.has(name) ? undefined : await reports.store.read(name);
        if (report === undefined) continue;
        const { salt, sealed } = sealSalted(this.#keys(), report, utf8(name));
        await destination.put(this.#prefix() + name, {
          length: salt.length + sealed.length,
          bytes: [salt, sealed],
        });
      }
      this.#compared = digest;
    });
  }

  /** Fetches the reports that this cluster lacks, and returns the names of all at the destination. */
  async #adoptMissing(destination: Destination): Promise<ReadonlySet<string>> {
    const { env, replication } = this.#deps;
    const { store } = replication.reports;
    const prefix = this.#prefix();
    const listed = (await listAll(destination, prefix)).filter(
      ({ bytes }) => bytes > 0 && bytes <= FILE_BYTES_MAX,
    );
    const files = new Map(listed.map((file) => [file.name.slice(prefix.length), file]));
    for (const name of await store.wanted([...files.keys()])) {
      const file = files.get(name);
      const report = file && this.#opened(name, await contentOf(destination, file));
      if (report) await store.adopt(report);
      else env.log.named('backup').write('warn', 'the file of a report is damaged', { file: prefix + name });
    }
    return new Set(files.keys());
  }

  #opened(name: string, content: Bytes): SignedReport | undefined {
    const salted = { salt: content.subarray(0, SALT_BYTES), sealed: content.subarray(SALT_BYTES) };
    return openSalted<SignedReport>(this.#keys(), salted, utf8(name));
  }

  #prefix(): string {
    return `${this.#filePrefix}.report-${currentBranch(ancestryOf(this.#deps.barrier)).history}-`;
  }

  #keys(): SaltedKeys {
    const { env, barrier } = this.#deps;
    return { env, label: LABEL, mac: (input) => barrier.lineageMac(input) };
  }
}

async function contentOf(destination: Destination, file: StoredFile): Promise<Bytes> {
  return concat(...(await Array.fromAsync(destination.get(file))));
}
