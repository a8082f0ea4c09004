/** Copies of the certificate of `issueModel`, each with a serial number and a valid signature of its own. */
import { createPrivateKey, sign } from 'node:crypto';
import { getCatalog, isHeld, pairOf } from '@holdfast/core/backends/engines/pki/catalog';
import {
  CERTIFICATE_PREFIX,
  getCertificate,
  REVOKED_PREFIX,
} from '@holdfast/core/backends/engines/pki/stored';
import { assert } from '@holdfast/core/base/assert';
import { BIT_STRING, element } from '@holdfast/core/base/der';
import { sequence } from '@holdfast/core/base/x509/write-values';
import { mountPrefix } from '@holdfast/core/model/mounts/mount';
import { findMount } from '@holdfast/core/model/mounts/table';
import type { BarrierControl } from '@holdfast/core/storage/barrier/barrier';
import { viewOf } from '@holdfast/core/storage/barrier/view';
import { REVOKED_EVERY, serialOf } from './certificates.ts';
import type { Model } from './multiply.ts';

export function certificateModel(barrier: BarrierControl, count: number): Promise<Model> {
  return barrier.transact(async (tx): Promise<Model> => {
    const found = await findMount(tx, 'ec/certs');
    assert(found !== undefined, 'the storage has no mount for the certificates');
    const view = viewOf(tx, mountPrefix(found.mount));
    const [name = ''] = await view.list(REVOKED_PREFIX);
    const model = await getCertificate(view, name);
    assert(model !== undefined, 'the mount has no revoked certificate');
    const {
      issuers: [root],
      keys: [rootKey],
    } = await getCatalog(view);
    assert(root !== undefined && rootKey !== undefined && isHeld(rootKey), 'the mount has no root');
    // The entry of the root would break the key order of the copies.
    view.delete(CERTIFICATE_PREFIX + root.serial);
    const { privateKey } = await pairOf(view, rootKey);
    const signer = createPrivateKey({ key: Buffer.from(privateKey), format: 'der', type: 'pkcs8' });
    const body = Buffer.from(model.message);
    const serialAt = body.indexOf(name, 0, 'hex');
    return {
      name,
      nameOf: (n) => serialOf(n, count),
      copyOf({ key, value }, n) {
        if (!key.includes(CERTIFICATE_PREFIX)) return n % REVOKED_EVERY === 0 ? value : undefined;
        body.write(serialOf(n, count), serialAt, 'hex');
        return sequence(
          body,
          model.algorithm,
          element(BIT_STRING, Uint8Array.of(0), sign('sha256', body, signer)),
        );
      },
    };
  });
}
