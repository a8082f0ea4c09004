/** An S3-compatible bucket as the destination of a backup. A few parts of a file are in memory at a time. */
import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { type Content, DeleteDenied, type Destination, type StoredFile } from '@holdfast/core/backup/deps';
import { folderOf, type Settings } from '@holdfast/core/backup/settings';
import { type Bytes, EMPTY } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { Outage } from '@holdfast/core/base/outage';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { isSdkOutage } from '../../outside/aws/retries.ts';
import { PART_BYTES, type Sending, SMALL_BYTES_MAX, sdkTransport } from '../../outside/aws/transport.ts';
import { connectionFault } from '../../outside/retries.ts';
import { openSnapshot } from '../../snapshot/open.ts';
import { encryptionOf, reasonOf, s3Client, statusOf } from './client.ts';
import { listVersions } from './versions.ts';

/** S3's limit for one upload. */
const PARTS_MAX = 10_000;
/** The parts of one file that are downloaded at once. */
const PARTS_AT_ONCE = 4;
/** How long a request with its retries may receive nothing. A small one ends before the client that configures the backup times out. */
const SMALL_MS_MAX = 40_000;
const LARGE_MS_MAX = 900_000;
/** Hashed in one turn of the event loop. */
const SLICE_BYTES = 512 * 1024;

/** Matches S3's errors for a denied deletion, and those of compatible stores for a locked file. */
const DELETE_DENIED = /^S3 answers (?:AccessDenied|AllAccessDisabled|MethodNotAllowed)|WORM|Locked|Retention/;

/** Matches the failures in which the endpoint has responded (`reasonOf`). */
const ANSWERED = /^S3 answers|^the endpoint returned/;

type Query = { readonly Bucket: string; readonly Prefix: string };
type Version = { readonly id?: string; readonly bytes: number };

export class Bucket implements Destination {
  readonly parallel: number = 64;
  versionsError: string | undefined;
  readonly #settings: Settings;
  readonly #withVersions: boolean;
  readonly #signal: Signal;
  readonly #folder: string;
  readonly #client: S3Client;
  /** SHA-256 of the parts being uploaded. The SDK would compute each in one piece, and block the server. */
  readonly #hashes = new WeakMap<object, string>();
  /** Why the last attempt failed, for a request whose deadline passes during its retries. */
  #failure: unknown;

  constructor(settings: Settings, signal: Signal, withVersions = false) {
    this.#settings = settings;
    this.#withVersions = withVersions;
    this.#signal = signal;
    this.#folder = folderOf(settings);
    this.#client = s3Client(settings, {
      requestHandler: sdkTransport(settings.aws_s3_ca_certificate, undefined, {
        owner: ['backup'],
        until: signal,
      }),
    });
    this.#client.middlewareStack.add(
      (next) => (call) => {
        // At this step it is an HTTP request.
        const request = call.request as { readonly body?: object; readonly headers: Record<string, string> };
        const hash = request.body && this.#hashes.get(request.body);
        if (hash) request.headers['x-amz-content-sha256'] = hash;
        return next(call);
      },
      { step: 'build', priority: 'low' },
    );
    this.#client.middlewareStack.add(
      (next) => (call) =>
        next(call).catch((error: unknown) => {
          this.#failure = error;
          throw error;
        }),
      { step: 'deserialize', priority: 'high' },
    );
  }

  async list(prefix: string, after: string): ReturnType<Destination['list']> {
    const query = { Bucket: this.#settings.aws_s3_bucket, Prefix: this.#folder + prefix };
    const key = after === '' ? undefined : this.#folder + after;
    const { files, isTruncated } =
      (await this.#listVersions(query, key)) ?? (await this.#listCurrent(query, key));
    return {
      files: files.map((file) => ({ ...file, name: file.name.slice(this.#folder.length) })),
      isTruncated,
    };
  }

  async #listCurrent(query: Query, StartAfter: string | undefined): ReturnType<Destination['list']> {
    // A page may be empty, for example after many delete markers.
    for (let from: object = { StartAfter }; ;) {
      const command = new ListObjectsV2Command({ ...query, ...from });
      const page = await this.#request(0, (sending) => this.#client.send(command, sending));
      const files = (page.Contents ?? []).map(({ Key = '', Size = 0 }) => ({ name: Key, bytes: Size }));
      const isTruncated = page.IsTruncated === true;
      if (!isTruncated || files.length > 0) return { files, isTruncated };
      if (!page.NextContinuationToken)
        throw new Fault('the endpoint does not say where its listing continues');
      from = { ContinuationToken: page.NextContinuationToken };
    }
  }

  /** Undefined if versions are not wanted, or the store or the credentials do not allow listing them. */
  async #listVersions(query: Query, after: string | undefined) {
    if (!this.#withVersions || this.versionsError !== undefined) return undefined;
    try {
      return await listVersions(after, (markers) => {
        const command = new ListObjectVersionsCommand({ ...query, ...markers });
        return this.#request(0, (sending) => this.#client.send(command, sending));
      });
    } catch (error) {
      if (!(error instanceof Fault && ANSWERED.test(error.message))) throw error;
      this.versionsError = error.message;
      return undefined;
    }
  }

  async put(name: string, content: Content): Promise<void> {
    const client = this.#client;
    const object = { ...this.#object(name), ...encryptionOf(this.#settings) };
    if (content.length <= PART_BYTES) {
      for await (const part of partsOf(content)) {
        const command = new PutObjectCommand({ ...object, ...(await this.#withChecksum(part)) });
        await this.#request(part.length, (sending) => client.send(command, sending));
      }
      return;
    }
    const create = new CreateMultipartUploadCommand({ ...object, ...(await this.#sdkChecksum()) });
    const { UploadId } = await this.#request(0, (sending) => client.send(create, sending));
    const upload = { ...this.#object(name), UploadId };
    try {
      const Parts: CompletedPart[] = [];
      for await (const part of partsOf(content)) {
        const PartNumber = Parts.length + 1;
        const checked = await this.#withChecksum(part);
        const command = new UploadPartCommand({ ...upload, PartNumber, ...checked });
        const { ETag, ChecksumCRC32 } = await this.#request(part.length, (sending) =>
          client.send(command, sending),
        );
        Parts.push({ PartNumber, ETag, ...('ChecksumAlgorithm' in checked && { ChecksumCRC32 }) });
      }
      const complete = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } });
      const done = await this.#request(content.length, (sending) => client.send(complete, sending));
      if (!done.ETag && !done.Key && !done.Location)
        throw new Fault('the endpoint does not confirm the upload');
    } catch (error) {
      // Uploaded parts cost money until the upload is aborted. The original failure is the one to report.
      const abortSignal = AbortSignal.timeout(SMALL_MS_MAX);
      client.send(new AbortMultipartUploadCommand(upload), { abortSignal }).catch(() => undefined);
      throw error;
    }
  }

  async *get({ name, bytes, versions = [] }: StoredFile): AsyncGenerator<Bytes> {
    yield* this.#download(name, (await this.#intactOf(name, versions)) ?? { bytes });
  }

  /** The oldest version whose checksums match. If none does, the oldest, so that its reader reports the damage. */
  async #intactOf(name: string, versions: readonly Version[]): Promise<Version | undefined> {
    for (const version of versions.length > 1 ? versions : []) {
      try {
        await openSnapshot(this.#download(name, version), async () => undefined);
        return version;
      } catch (error) {
        if (!(error instanceof Refusal && error.status === 400)) throw error;
      }
    }
    return versions[0];
  }

  /** The first part is requested alone, because some readers want only the beginning. */
  async *#download(name: string, { id: VersionId, bytes }: Version): AsyncGenerator<Bytes> {
    const part = async (at: number) => {
      const Range = `bytes=${at}-${Math.min(at + PART_BYTES, bytes) - 1}`;
      const command = new GetObjectCommand({ ...this.#object(name), VersionId, Range });
      const { Body } = await this.#request(0, (sending) => this.#client.send(command, sending));
      return (await Body?.transformToByteArray()) ?? EMPTY;
    };
    const ahead: Promise<Bytes>[] = [];
    for (let [at, width] = [0, 1]; at < bytes || ahead.length > 0; width = PARTS_AT_ONCE) {
      for (; at < bytes && ahead.length < width; at += PART_BYTES) ahead.push(part(at));
      // A failure is thrown when the turn of its part comes.
      for (const pending of ahead) pending.catch(() => undefined);
      yield (await ahead.shift()) ?? EMPTY;
    }
  }

  async delete(name: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#object(name));
    await this.#request(0, (sending) => this.#client.send(command, sending)).catch((fault: unknown) => {
      throw fault instanceof Fault && DELETE_DENIED.test(fault.message)
        ? new DeleteDenied(fault.message)
        : fault;
    });
  }

  #object(name: string) {
    return { Bucket: this.#settings.aws_s3_bucket, Key: this.#folder + name };
  }

  async #sdkChecksum() {
    const isOn = (await this.#client.config.requestChecksumCalculation()) === 'WHEN_SUPPORTED';
    return isOn ? ({ ChecksumAlgorithm: 'CRC32' } as const) : undefined;
  }

  /** Adds the checksum to a part. A bucket with Object Lock requires it. */
  async #withChecksum(Body: Bytes) {
    this.#hashes.set(Body, (await digestOf('sha256', Body)).toString('hex'));
    const checksum = (await this.#sdkChecksum()) ?? {
      ContentMD5: (await digestOf('md5', Body)).toString('base64'),
    };
    return { Body, ...checksum };
  }

  /** Sends a request with `bytes` of data, and throws Fault. The SDK cannot cut a backoff short, so this does not wait for it. */
  async #request<T>(bytes: number, send: (sending: Sending) => Promise<T>): Promise<T> {
    const msMax = bytes > SMALL_BYTES_MAX ? LARGE_MS_MAX : SMALL_MS_MAX;
    const ending = new AbortController();
    const end = () => ending.abort();
    const deadline = setTimeout(end, msMax);
    // The body of an error is no progress.
    const received = (status: number) => void (status < 300 && deadline.refresh());
    if (this.#signal.aborted) end();
    this.#signal.addEventListener('abort', end, { once: true });
    this.#failure = undefined;
    try {
      return await orAborted(send({ abortSignal: ending.signal, received }), ending.signal);
    } catch (error) {
      if (this.#signal.aborted) throw this.#signal.reason;
      if (ending.signal.aborted) {
        const isAnswer = statusOf(this.#failure) !== undefined;
        throw new Outage(isAnswer ? reasonOf(this.#failure) : `no response within ${msMax / 1000} s`);
      }
      if (error instanceof Outage) throw error;
      if (error instanceof Fault) throw connectionFault(error.message, error.cause);
      throw isSdkOutage(error) ? new Outage(reasonOf(error)) : new Fault(reasonOf(error));
    } finally {
      clearTimeout(deadline);
      this.#signal.removeEventListener('abort', end);
    }
  }
}

/** Splits content into parts. All but the last have the same size, which some servers require. */
async function* partsOf({ length, bytes }: Content): AsyncGenerator<Bytes> {
  const size = Math.min(length, Math.max(PART_BYTES, Math.ceil(length / PARTS_MAX)));
  let part = Buffer.allocUnsafe(size);
  let filled = 0;
  for await (const piece of bytes) {
    for (let at = 0; at < piece.length;) {
      const fitting = piece.subarray(at, at + size - filled);
      part.set(fitting, filled);
      at += fitting.length;
      filled += fitting.length;
      if (filled < size) continue;
      yield part;
      part = Buffer.allocUnsafe(size);
      filled = 0;
    }
  }
  if (filled > 0) yield part.subarray(0, filled);
}

async function digestOf(algorithm: 'md5' | 'sha256', bytes: Bytes): Promise<Buffer> {
  const hash = createHash(algorithm);
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    if (at > 0) await nextTurn();
    hash.update(bytes.subarray(at, at + SLICE_BYTES));
  }
  return hash.digest();
}
