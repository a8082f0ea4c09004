/**
 * Opens the snapshot of the target, the empty Vault or OpenBao server that receives an export, with its unseal keys. The export
 * adds its entries to that snapshot, under the target's own keyring.
 */
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { ExportRequest } from '../../requests/kernel/exports.ts';
import type { Archive } from '../../storage/archive/archive.ts';
import { unsealKeyOf } from '../../storage/seal/sealed-root-key.ts';
import type { Target } from '../contract/exporter.ts';
import { whyNotEmpty } from '../converters/system/tables-export.ts';
import { BLOB } from '../source/blob.ts';
import { encryptWith, type Keyring } from '../source/keyring.ts';
import { NotOpened, openSource } from '../source/open.ts';
import { encodeMessage } from '../source/protobuf.ts';
import { receiveSnapshot, type SourceSnapshot } from '../source/snapshot.ts';
import type { ExportDeps } from './deps.ts';

export type OpenTarget = Target & {
  readonly snapshot: SourceSnapshot;
  readonly keyring: Keyring;
  readonly seal: Archive['seal'];
  /** Wipes its keys. */
  close(): Promise<void>;
};

type TargetRequest = Pick<ExportRequest, 'targetSnapshot' | 'targetKeys' | 'targetPlugins'>;

const AUTO_SEAL =
  'the target has an auto seal, whose keys this cluster cannot use: initialize it with a Shamir seal, and migrate its seal after the export';

/** Opens the target's snapshot. Throws Refusal 400 for a target that cannot take the data. */
export async function openTarget(
  env: Env,
  edge: ExportDeps['edge'],
  request: TargetRequest,
): Promise<OpenTarget> {
  await using cleanup = new AsyncDisposableStack();
  const file = edge.unpack(inOnePiece(request.targetSnapshot));
  const snapshot = cleanup.adopt(await receiveSnapshot({ env, edge }, file).catch(rethrowForTarget), (it) =>
    it.discard(),
  );
  if (snapshot.kind !== 'raft') throw badRequest('the target must use Raft storage');
  if (snapshot.seal.type !== 'shamir') throw badRequest(AUTO_SEAL);
  const { shares, threshold } = snapshot.seal;
  const wrongKeys = badRequest(
    `the keys do not open the target: it needs ${threshold} of its ${shares} unseal keys`,
  );
  const unsealKey = request.targetKeys.length >= threshold ? unsealKeyOf(request.targetKeys) : undefined;
  if (unsealKey === undefined) throw wrongKeys;
  cleanup.defer(() => wipe(unsealKey));
  const initial = await openSource(env, snapshot, { unsealKey }).catch((error: unknown) => {
    if (error instanceof NotOpened) throw wrongKeys;
    return rethrowForTarget(error);
  });
  cleanup.defer(() => initial.close());
  const data = await whyNotEmpty(env, initial);
  if (data !== undefined)
    throw badRequest(`the target is not empty: it has ${data}. Export to a server that was just initialized`);
  const plugins = new Set(request.targetPlugins);
  const kept = cleanup.move();
  return {
    product: initial.product,
    initial,
    has: (kind, name) => plugins.has(`${kind}/${name}`),
    snapshot,
    keyring: initial.keyring(),
    seal: (sums) =>
      encodeMessage(BLOB, { ciphertext: encryptWith(env.crypto, env.entropy, unsealKey, sums) }),
    close: () => kept.disposeAsync(),
  };
}

async function* inOnePiece(bytes: Bytes): AsyncGenerator<Bytes> {
  yield bytes;
}

function rethrowForTarget(error: unknown): never {
  if (!(error instanceof Refusal) || error.status !== 400) throw error;
  throw badRequest(`the snapshot of the target cannot be used: ${error.message}`);
}
