/** An S3-compatible bucket as the destination of a backup. One part of a file is in memory at a time. */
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
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { type Content, DeleteDenied, type Destination, type StoredFile } from '@holdfast/core/backup/deps';
import { folderOf, type Settings } from '@holdfast/core/backup/settings';
import { type Bytes, EMPTY } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { Outage } from '@holdfast/core/base/outage';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { isSdkOutage } from '../../outside/aws/retries.ts';
import { connectionFault } from '../../outside/retries.ts';
import { encryptionOf, reasonOf, s3Client, statusOf } from './client.ts';
import { forgetServerCredentials } from './credentials.ts';
import { PART_BYTES, SMALL_BYTES_MAX } from './transport.ts';

/** S3's limit for one upload. */
const PARTS_MAX = 10_000;
/** A page is parsed within a few milliseconds. */
const KEYS_PER_PAGE = 250;
const PAGES_MAX = 10_000;
/** The deadline of one request with its retries. A small request ends before the client that configures the backup times out. */
const SMALL_MS_MAX = 40_000;
const LARGE_MS_MAX = 900_000;
/** Hashed in one turn of the event loop. */
const SLICE_BYTES = 512 * 1024;

/** Matches S3's errors for a denied deletion, and those of compatible stores for a locked file. */
const DELETE_DENIED = /^S3 answers (?:AccessDenied|AllAccessDisabled|MethodNotAllowed)|WORM|Locked|Retention/;

type Sending = { readonly abortSignal: AbortSignal };

export class Bucket implements Destination {
  readonly #settings: Settings;
  readonly #signal: Signal;
  readonly #folder: string;
  readonly #client: S3Client;
  /** SHA-256 of the parts being uploaded. The SDK would compute each in one piece, and block the server. */
  readonly #hashes = new WeakMap<object, string>();
  /** Why the last attempt failed, for a request whose deadline passes during its retries. */
  #failure: unknown;

  constructor(settings: Settings, signal: Signal) {
    this.#settings = settings;
    this.#signal = signal;
    this.#folder = folderOf(settings);
    this.#client = s3Client(settings);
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

  async list(prefix: string): Promise<readonly StoredFile[]> {
    const files: StoredFile[] = [];
    const query = {
      Bucket: this.#settings.aws_s3_bucket,
      Prefix: this.#folder + prefix,
      MaxKeys: KEYS_PER_PAGE,
    };
    let ContinuationToken: string | undefined;
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const command = new ListObjectsV2Command({ ...query, ContinuationToken });
      const page = await this.#request(0, (sending) => this.#client.send(command, sending));
      for (const { Key = '', Size = 0 } of page.Contents ?? [])
        files.push({ name: Key.slice(this.#folder.length), bytes: Size });
      if (page.IsTruncated !== true) return files;
      ContinuationToken = page.NextContinuationToken;
    }
    throw new Fault(`the bucket contains more than ${PAGES_MAX * KEYS_PER_PAGE} files with this prefix`);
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

  async *get({ name, bytes }: StoredFile): AsyncGenerator<Bytes> {
    for (let at = 0; at < bytes; at += PART_BYTES) {
      const end = Math.min(at + PART_BYTES, bytes);
      const command = new GetObjectCommand({ ...this.#object(name), Range: `bytes=${at}-${end - 1}` });
      const { Body } = await this.#request(end - at, (sending) => this.#client.send(command, sending));
      yield (await Body?.transformToByteArray()) ?? EMPTY;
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

  /** Sends a request under a deadline, and throws Fault. The SDK cannot cut a backoff short, so this does not wait for it. */
  async #request<T>(bytes: number, send: (sending: Sending) => Promise<T>): Promise<T> {
    const msMax = bytes > SMALL_BYTES_MAX ? LARGE_MS_MAX : SMALL_MS_MAX;
    const ending = new AbortController();
    const end = () => ending.abort();
    const deadline = setTimeout(end, msMax);
    if (this.#signal.aborted) end();
    this.#signal.addEventListener('abort', end, { once: true });
    this.#failure = undefined;
    try {
      return await orAborted(send({ abortSignal: ending.signal }), ending.signal);
    } catch (error) {
      if (this.#signal.aborted) throw this.#signal.reason;
      if (ending.signal.aborted) {
        const isAnswer = statusOf(this.#failure) !== undefined;
        throw new Outage(isAnswer ? reasonOf(this.#failure) : `no response within ${msMax / 1000} s`);
      }
      if (this.#settings.aws_access_key_id === '' && [400, 403].includes(statusOf(error) ?? 0))
        forgetServerCredentials();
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
