/** An S3-compatible bucket as the destination of a backup. One part of a file is in memory at a time. */
import type { Content, Destination, StoredFile } from '@holdfast/core/backup/deps';
import { folderOf, type Settings } from '@holdfast/core/backup/settings';
import { type Bytes, EMPTY, utf8 } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import type { HttpReply } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { createScope } from '@holdfast/core/replication/scope';
import { askS3, childrenOf, documentOf, PART_BYTES, type S3Request, textIn } from './request.ts';

/** S3's limit for one upload. */
const PARTS_MAX = 10_000;
/** A page is parsed within a few milliseconds. */
const KEYS_PER_PAGE = 250;
const PAGES_MAX = 10_000;

export class Bucket implements Destination {
  readonly #settings: Settings;
  readonly #signal: Signal;
  readonly #folder: string;

  constructor(settings: Settings, signal: Signal) {
    this.#settings = settings;
    this.#signal = signal;
    this.#folder = folderOf(settings);
  }

  async list(prefix: string): Promise<readonly StoredFile[]> {
    const files: StoredFile[] = [];
    let query: Record<string, string> = {
      'list-type': '2',
      'max-keys': `${KEYS_PER_PAGE}`,
      prefix: this.#folder + prefix,
    };
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const page = documentOf(await this.#ask({ method: 'GET', key: '', query }), 'ListBucketResult');
      for (const object of childrenOf(page, 'Contents')) {
        files.push({
          name: textIn(object, 'Key').slice(this.#folder.length),
          bytes: Number(textIn(object, 'Size')),
        });
      }
      if (textIn(page, 'IsTruncated') !== 'true') return files;
      query = { ...query, 'continuation-token': textIn(page, 'NextContinuationToken') };
    }
    throw new Fault(`the bucket holds more than ${PAGES_MAX * KEYS_PER_PAGE} files with this prefix`);
  }

  async put(name: string, content: Content): Promise<void> {
    const key = this.#folder + name;
    const headers = encryptionHeaders(this.#settings);
    if (content.length <= PART_BYTES) {
      for await (const body of partsOf(content)) await this.#ask({ method: 'PUT', key, headers, body });
      return;
    }
    const begun = await this.#ask({ method: 'POST', key, query: { uploads: '' }, headers, body: EMPTY });
    const uploadId = textIn(documentOf(begun, 'InitiateMultipartUploadResult'), 'UploadId');
    try {
      await this.#upload(key, uploadId, content);
    } catch (error) {
      // The parts cost money until they are dropped. The first failure is the one to tell.
      const abort = { method: 'DELETE', key, query: { uploadId } } as const;
      askS3(this.#settings, abort, createScope().signal).catch(() => undefined);
      throw error;
    }
  }

  async *get({ name, bytes }: StoredFile): AsyncGenerator<Bytes> {
    for (let at = 0; at < bytes; at += PART_BYTES) {
      const range = `bytes=${at}-${Math.min(at + PART_BYTES, bytes) - 1}`;
      yield (await this.#ask({ method: 'GET', key: this.#folder + name, headers: { range } })).body;
    }
  }

  async delete(name: string): Promise<void> {
    await this.#ask({ method: 'DELETE', key: this.#folder + name });
  }

  async #upload(key: string, uploadId: string, content: Content): Promise<void> {
    const parts: string[] = [];
    for await (const body of partsOf(content)) {
      const partNumber = `${parts.length + 1}`;
      const { headers } = await this.#ask({ method: 'PUT', key, query: { partNumber, uploadId }, body });
      const tag = (headers['etag'] ?? '').replace(/[<>&]/g, (sign) => `&#${sign.charCodeAt(0)};`);
      parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${tag}</ETag></Part>`);
    }
    const body = utf8(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`);
    const headers = { 'content-type': 'application/xml' };
    const reply = await this.#ask({ method: 'POST', key, query: { uploadId }, headers, body });
    documentOf(reply, 'CompleteMultipartUploadResult');
  }

  #ask(request: S3Request): Promise<HttpReply> {
    return askS3(this.#settings, request, this.#signal);
  }
}

/** All parts but the last have one size, which some servers ask for. */
async function* partsOf({ length, bytes }: Content): AsyncGenerator<Bytes> {
  const size = Math.min(length, Math.max(PART_BYTES, Math.ceil(length / PARTS_MAX)));
  let part = Buffer.allocUnsafe(size);
  let filled = 0;
  for await (const piece of bytes) {
    for (let at = 0; at < piece.length; ) {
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

function encryptionHeaders(settings: Settings): Record<string, string> {
  const header = 'x-amz-server-side-encryption';
  if (settings.aws_s3_server_side_encryption) return { [header]: 'AES256' };
  if (!settings.aws_s3_enable_kms) return {};
  const key = settings.aws_s3_kms_key;
  return { [header]: 'aws:kms', ...(key !== '' && { [`${header}-aws-kms-key-id`]: key }) };
}
