/**
 * A witness in an S3 bucket: one object for each of the named records that the clusters compare and swap to decide a failover. A
 * record's version is its ETag. Every request has a connection of its own.
 *
 * Some stores return a quoted ETag and compare If-Match with the bare one. Each process detects that when the current version is
 * refused. A store may ignore a condition that it cannot parse, so the other form is used only after it has passed a test.
 */
import { hash, randomUUID } from 'node:crypto';
import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { folderOf, type Settings } from '@holdfast/core/backup/settings';
import { Fault } from '@holdfast/core/base/refusal';
import { encryptionOf, endpointOf, reasonOf, s3Client, statusOf } from '../backup/s3/client.ts';
import { isInTheClear } from '../outside/aws/on-demand.ts';
import type { Session } from './witness.ts';

type EtagForm = 'as-returned' | 'bare';

/**
 * The deadline for all requests that test an ETag form. It outlasts the call that began it, so that a slow link costs only that
 * call.
 */
const FORM_TEST_MS_MAX = 10_000;

/**
 * Returns the function that creates sessions. Throws Fault when the server's own credentials would cross the network in the
 * clear.
 */
export function s3Sessions(settings: Settings): () => Session {
  if (settings.aws_access_key_id === '' && isInTheClear(endpointOf(settings))) {
    throw new Fault(
      `witness "s3": the server's own AWS credentials are not used over plain http: give keys, or use https`,
    );
  }
  const client = s3Client(settings, {
    maxAttempts: 1,
    ignoreConfiguredEndpointUrls: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
  });
  const objectOf = (name: string) => ({
    Bucket: settings.aws_s3_bucket,
    Key: `${folderOf(settings)}holdfast-witness/${name}`,
  });
  const fail = (error: unknown): never => {
    throw new Fault(reasonOf(error));
  };

  const requestsUntil = (abortSignal: AbortSignal) => ({
    read: (name: string) =>
      client.send(new GetObjectCommand(objectOf(name)), { abortSignal }).then(
        async (found) => ({
          value: (await found.Body?.transformToString()) ?? '',
          version: versionOf(found),
        }),
        (error: unknown) => (isMissing(error) ? undefined : fail(error)),
      ),
    put(name: string, expected: string | undefined, value: string, form: EtagForm) {
      const command = new PutObjectCommand({
        ...objectOf(name),
        ...encryptionOf(settings),
        ...(expected === undefined
          ? { IfNoneMatch: '*' }
          : { IfMatch: form === 'bare' ? expected.replace(/^"(.+)"$/, '$1') : expected }),
        Body: value,
        ContentMD5: hash('md5', value, 'base64'),
        CacheControl: 'no-store',
      });
      // A 409 is not a certain conflict: the concurrent request that it reports may fail as well.
      return client
        .send(command, { abortSignal })
        .then(versionOf, (error: unknown) =>
          statusOf(error) === 412 || isMissing(error) ? undefined : fail(error),
        );
    },
    async remove(name: string) {
      await client.send(new DeleteObjectCommand(objectOf(name)), { abortSignal }).catch(fail);
    },
  });

  let form: EtagForm = 'as-returned';
  let testing: Promise<void> | undefined;
  const testOtherForm = async () => {
    const { put, remove } = requestsUntil(AbortSignal.timeout(FORM_TEST_MS_MAX));
    const other = form === 'bare' ? 'as-returned' : 'bare';
    const name = `probe-${randomUUID()}`;
    const write = (expected?: string) => put(name, expected, randomUUID(), other);
    try {
      const first = await write();
      // Adopt the other form only if a write with the current ETag succeeds, and a second write with the same, now outdated, ETag
      // is refused.
      if (first && (await write(first)) && !(await write(first))) form = other;
    } finally {
      testing = undefined;
      // The permission to delete is optional.
      void remove(name).catch(() => undefined);
    }
  };

  return () => {
    const closing = new AbortController();
    const { read, put, remove } = requestsUntil(closing.signal);
    return {
      read,
      async swap(name, expected, value, signal) {
        const write = () =>
          signal.aborted ? Promise.reject(signal.reason) : put(name, expected, value, form);
        if (expected === undefined) return write();
        // Older versions of MinIO ignore If-Match for a missing object (minio/minio#21526), and would recreate the record. An
        // outdated version is still sent: otherwise a test of the witness could not see whether the store rejects it.
        const found = await read(name);
        if (found === undefined) return undefined;
        const sent = form;
        const version = await write();
        if (version !== undefined || found.version !== expected) return version;
        // Either another writer was faster, or the store has refused the current version.
        if ((await read(name))?.version !== expected) return undefined;
        if (form === sent) testing ??= testOtherForm();
        await testing;
        return form === sent ? undefined : write();
      },
      remove,
      close: () => closing.abort(),
    };
  };
}

function versionOf({ ETag }: { readonly ETag?: string | undefined }): string {
  if (!ETag) throw new Fault('the endpoint returned no ETag, so it cannot compare and swap');
  return ETag;
}

/** The 404 of a missing bucket or of a proxy says nothing about the record. */
function isMissing(error: unknown): boolean {
  return error instanceof Error && error.name === 'NoSuchKey';
}
