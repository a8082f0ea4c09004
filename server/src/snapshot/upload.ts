/** A file that a client uploads. It is read only as fast as it is consumed, and never held in memory as a whole. */
import { finished, PassThrough } from 'node:stream';
import type { Endpoint } from '@holdfast/api';
import { sysExportSnapshot } from '@holdfast/api/endpoints/sys-export';
import { sysSnapshotLoad } from '@holdfast/api/endpoints/sys-snapshot-load';
import {
  sysStorageRaftSnapshot,
  sysStorageRaftSnapshotConvert,
  sysStorageRaftSnapshotDryRun,
  sysStorageRaftSnapshotForce,
} from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest, Refusal } from '@holdfast/core/base/refusal';
import type { HttpRequest } from '../http/messages.ts';
import { readTarget } from '../http/path.ts';

/** The longest pause of a client that uploads or downloads a file, ms. */
export const FILE_SILENCE_MS_MAX = 60_000;

/** Canonical paths whose bodies and responses are files, so that their duration grows with the size. */
export const SNAPSHOT_PATHS: ReadonlySet<string> = new Set(
  [
    sysStorageRaftSnapshot,
    sysStorageRaftSnapshotForce,
    sysStorageRaftSnapshotConvert,
    sysStorageRaftSnapshotDryRun,
    sysSnapshotLoad,
    sysExportSnapshot,
  ].map(({ path }: Endpoint) => `/v1/sys/${path}`),
);

/** Whether the body of `request` is a file, for which other limits apply. */
export function hasSnapshotBody({ url = '' }: HttpRequest): boolean {
  try {
    return url.includes('snapshot') && SNAPSHOT_PATHS.has(readTarget(url).path);
  } catch {
    // The HTTP layer rejects a path that cannot be parsed.
    return false;
  }
}

/**
 * The body of a request as an async iterable. Reading throws Refusal when the client disconnects or stalls. A reader that stops
 * early destroys its stream, so it gets a separate stream: the request must stay intact for the response.
 */
export class Upload implements AsyncIterable<Uint8Array>, Disposable {
  readonly #request: HttpRequest;
  /** The empty listener prevents an unhandled error. An active reader still receives the error. */
  readonly #body = new PassThrough().on('error', () => undefined);

  constructor(request: HttpRequest) {
    this.#request = request;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    const body = this.#body;
    const awaitClient = () =>
      setTimeout(
        () => body.destroy(new Refusal(408, 'the snapshot is incomplete: the client stopped sending')),
        FILE_SILENCE_MS_MAX,
      ).unref();
    finished(this.#request, (error) => {
      if (error) body.destroy(badRequest('the snapshot is incomplete: the client closed the connection'));
    });
    if (!body.destroyed) this.#request.pipe(body);
    let silence = awaitClient();
    try {
      for await (const chunk of body) {
        // The time that the server spends on a piece does not count against the client.
        clearTimeout(silence);
        yield chunk;
        silence = awaitClient();
      }
    } finally {
      clearTimeout(silence);
    }
  }

  /** Ends a read that is still waiting, and leaves the rest of the body in the request. */
  [Symbol.dispose](): void {
    this.#request.unpipe(this.#body);
    this.#body.destroy();
  }
}
