/** A witness in an S3 bucket: one object for each record, whose version is its ETag. Every request has a connection of its own. */
import { hash } from 'node:crypto';
import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { folderOf, type Settings } from '@holdfast/core/backup/settings';
import { Fault } from '@holdfast/core/base/refusal';
import { encryptionOf, endpointOf, reasonOf, s3Client, statusOf } from '../backup/s3/client.ts';
import { forgetServerCredentials } from '../backup/s3/credentials.ts';
import { isInTheClear } from '../outside/aws/on-demand.ts';
import type { Session } from './witness.ts';

/** Throws Fault when the server's own credentials would cross the network in the clear. */
export function s3Sessions(settings: Settings): () => Session {
  const hasKeys = settings.aws_access_key_id !== '';
  if (!hasKeys && isInTheClear(endpointOf(settings))) {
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
    if (!hasKeys && [400, 403].includes(statusOf(error) ?? 0)) forgetServerCredentials();
    throw new Fault(reasonOf(error));
  };

  return () => {
    const closing = new AbortController();
    const sending = { abortSignal: closing.signal };
    const read: Session['read'] = (name) =>
      client.send(new GetObjectCommand(objectOf(name)), sending).then(
        async (found) => ({
          value: (await found.Body?.transformToString()) ?? '',
          version: versionOf(found),
        }),
        (error: unknown) => (isMissing(error) ? undefined : fail(error)),
      );
    return {
      read,
      async swap(name, expected, value, signal) {
        // Older versions of MinIO ignore If-Match for a missing object (minio/minio#21526), and would recreate the record.
        // The ETag is not compared here: that would hide from the probe whether the store does it.
        if (expected !== undefined && (await read(name)) === undefined) return undefined;
        if (signal.aborted) throw signal.reason;
        const command = new PutObjectCommand({
          ...objectOf(name),
          ...encryptionOf(settings),
          ...(expected === undefined ? { IfNoneMatch: '*' } : { IfMatch: expected }),
          Body: value,
          ContentMD5: hash('md5', value, 'base64'),
          CacheControl: 'no-store',
        });
        // A 409 is no certain conflict: the concurrent request that it reports may fail as well.
        return client
          .send(command, sending)
          .then(versionOf, (error: unknown) =>
            statusOf(error) === 412 || isMissing(error) ? undefined : fail(error),
          );
      },
      async remove(name) {
        await client.send(new DeleteObjectCommand(objectOf(name)), sending).catch(fail);
      },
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
