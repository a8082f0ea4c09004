/**
 * Restores a snapshot that was uploaded as the body of a request. A foreign snapshot, one of Vault or OpenBao, is converted
 * instead.
 */
import { type ConversionStatus, STOP_THE_SOURCE } from '@holdfast/api/conversion-status';
import { lockOf } from '../../../../backup/lock.ts';
import { type RestoreFiles, type RestoreHost, restoreFiles } from '../../../../backup/unlock.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { NO_CONTENT, type Request, type Response, warnedWith200 } from '../../../../model/logical/request.ts';
import { mustChooseKeys, type RestoreOptions } from '../../../../replication/dr/commands/restore.ts';
import type { ArchiveFile } from '../../../../storage/archive/archive.ts';
import { decrypted } from '../../../../storage/archive/encryption.ts';
import { readState } from '../../../../storage/archive/read.ts';
import type { ConversionControl, ConversionRequest } from '../../../kernel/conversions.ts';
import type { Core, SystemContext } from '../../../kernel/core.ts';
import { originOf } from '../../replication/dr/workflow.ts';

type Call = Pick<SystemContext, 'core' | 'request' | 'caller'>;

const NEEDS_FORCE =
  'the snapshot is of Vault or OpenBao, and replaces all data and keys of this cluster: restore it with -force (sys/storage/raft/snapshot-force). -dry-run reports what would arrive';
const NOT_FOREIGN =
  'only a snapshot of Vault or OpenBao has a dry run and exclusions, and this file is not one. Nothing was restored';

/** Restores the uploaded snapshot. A foreign one needs `force`. With `keepsKeys` the cluster keeps its current key shares. */
export async function restoreFrom(
  { core, request, caller }: Call,
  {
    force,
    keepsKeys,
    revivesCredentials,
    replacesOriginal,
  }: Required<Pick<RestoreOptions, 'force' | 'keepsKeys' | 'revivesCredentials'>> &
    Pick<RestoreOptions, 'replacesOriginal'>,
): Promise<Response> {
  mustChooseKeys(force, keepsKeys);
  refuseParameter(request, /^(?:dry.?run|exclude|keep.?closed)/i);
  const file = uploadOf(request);
  const order = originOf({ caller, request });
  if ((await file.foreign?.()) === undefined) {
    const choices = { force, keepsKeys, revivesCredentials, replacesOriginal, order };
    const restored = await restoreFiles(core, await uploadedFiles(core, file), choices, restoreHost(core));
    if (restored === undefined) return NO_CONTENT;
    const { warnings, risks } = restored;
    // Vault's clients expect 204, and none of them sends keep_keys.
    return keepsKeys ? warnedWith200([...warnings, ...risks]) : warnedWith200(warnings, risks);
  }
  if (!force) throw badRequest(`${NEEDS_FORCE}. ${STOP_THE_SOURCE}`);
  await conversionsOf(core).start({ file, exclude: [], isDryRun: false, replacesOriginal, order });
  return NO_CONTENT;
}

/** What a restore does to the node: it seals it for the swap, or makes it wait for the key shares of the files. */
export function restoreHost(core: Core): RestoreHost {
  return {
    seal: (behind) => core.seal.seal(behind),
    awaitKeys: (restore) => conversionsOf(core).start(restore),
  };
}

async function uploadedFiles(
  { env: { crypto }, backups }: Core,
  uploaded: ArchiveFile,
): Promise<RestoreFiles> {
  const lock = await lockOf(uploaded);
  let file = uploaded;
  return {
    locks: lock ? [lock] : [],
    async keepAll(keep) {
      file = await keep(file);
    },
    async fill(staged, mac) {
      const read = await decrypted(crypto, mac, file).read((state) =>
        readState(staged, (message) => crypto.sha256(message), state),
      );
      await backups.beforeRestore();
      return read;
    },
  };
}

/** Starts the conversion of an uploaded Vault or OpenBao snapshot, or its dry run. */
export async function convertFrom(
  { core, request, caller }: Call,
  options: Pick<ConversionRequest, 'isDryRun' | 'keepsClosed' | 'replacesOriginal'>,
): Promise<ConversionStatus> {
  refuseParameter(request, /^(?!(?:exclude|keep_closed|replace_original)$)/);
  const file = uploadOf(request);
  if ((await file.foreign?.()) === undefined) throw badRequest(NOT_FOREIGN);
  // The validated field would split a path at its commas.
  return conversionsOf(core).start({
    file,
    exclude: request.query['exclude'] ?? [],
    order: originOf({ caller, request }),
    ...options,
  });
}

/** Returns the node's snapshot converter. Throws Refusal 400 on an isolated copy, which has none. */
export function conversionsOf({ conversions }: Core): ConversionControl {
  if (conversions === undefined)
    throw badRequest('this server is an isolated copy: it converts no snapshots');
  return conversions;
}

export function uploadOf({ upload }: Request): ArchiveFile {
  if (upload === undefined) throw badRequest('the body of the request must be a snapshot');
  return upload;
}

/** Refuses a query parameter. Ignoring it would restore what the caller meant only to test, or to exclude. */
function refuseParameter({ query }: Request, refused: RegExp): void {
  const name = Object.keys(query).find((one) => refused.test(one));
  if (name === undefined) return;
  throw badRequest(
    `this path has no parameter "${name}": use sys/storage/raft/snapshot-dry-run for a dry run, and sys/storage/raft/snapshot-convert with "exclude". Nothing was restored`,
  );
}
