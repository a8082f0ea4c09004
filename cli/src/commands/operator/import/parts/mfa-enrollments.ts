/**
 * Reads which entities have a TOTP secret from the raw storage of the source, the Vault or OpenBao being imported. Vault keeps
 * the key of a destroyed secret, so only the entity says which keys are in use. The entity also has the settings that the user's
 * app was given. The constants are the protobuf schemas of Vault's entity storage.
 */
import { decode } from '@holdfast/api/protobuf';
import { mapOf, type Tree, type TreeMap, textOf } from '../../../../output/tree.ts';
import { RawStorage } from '../raw-storage.ts';
import { ItemFailure, type Server } from '../server.ts';

const TOTP = { period: [2, 'int'], algorithm: [3, 'int'], digits: [4, 'int'], skew: [5, 'int'] } as const;
const SECRET = { totp: [2, () => TOTP] } as const;
const BY_METHOD = { method: [1, 'string'], secret: [2, () => SECRET] } as const;
const ENTITY = { secrets: [10, () => BY_METHOD, 'repeated'] } as const;
const PACKED = { entity: [2, () => ENTITY] } as const;
const ITEM = { id: [1, 'string'], packed: [2, () => PACKED] } as const;
const BUCKET = { items: [2, () => ITEM, 'repeated'] } as const;

const ALGORITHMS = ['SHA1', 'SHA256', 'SHA512'];

export type Enrollment = { readonly entity: string; readonly method: string; readonly settings: TreeMap };

/** Yields each entity's TOTP enrollments. `storage` is the sys/raw prefix of the namespace of `source`. */
export async function* enrollments(source: Server, storage: string): AsyncIterable<Enrollment> {
  const uuid = textOf(mapOf((await source.read('sys/mounts'))?.get('identity/')).get('uuid'));
  const buckets = new RawStorage(source, `${storage}logical/${uuid}/packer/buckets/`);
  for (const bucket of await buckets.list('')) {
    for (const { id, packed } of itemsOf(await buckets.bytes(bucket, true))) {
      for (const { method, secret } of packed?.entity?.secrets ?? []) {
        if (secret?.totp === undefined) continue;
        const settings = { ...secret.totp, algorithm: ALGORITHMS[secret.totp.algorithm] ?? 'unknown' };
        yield { entity: id, method, settings: new Map<string, Tree>(Object.entries(settings)) };
      }
    }
  }
}

function itemsOf(bucket: Buffer) {
  try {
    return decode(BUCKET, bucket).items;
  } catch {
    throw new ItemFailure('the entities in sys/raw on the source server have an unknown format');
  }
}
