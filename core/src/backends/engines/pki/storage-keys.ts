/**
 * The key table of a PKI secrets engine: how each storage key is classified, put back after a failover, and recovered from a
 * snapshot. `isLocal` keys are not shared by performance replication. `staysLost` is the reason shown for a lost write that is
 * not put back. docs/formats/pki.md describes the values.
 */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asLastStored, ifKnown } from '../../../model/logical/recovery.ts';
import { ACCOUNT_PREFIX, ORDER_PREFIX } from './acme/records.ts';
import { UNPROVEN_PREFIX } from './acme/unproven.ts';
import { CATALOG } from './catalog.ts';
import { RECOVERED } from './crl-number.ts';
import { accountPutBack, certificatePutBack, crlConfigPutBack, revocationPutBack } from './put-back.ts';
import { CATALOG_RULES } from './put-back-catalog.ts';
import {
  recoverAcme,
  recoverCatalog,
  recoverListed,
  recoverRevocation,
  restoreCatalog,
  restoreListed,
} from './recovery.ts';
import { ROLE_PREFIX } from './role.ts';
import { CERTIFICATE_PREFIX, METADATA_PREFIX, REVOKED_PREFIX } from './stored.ts';
import { ENABLED_TIME } from './tidy-job.ts';
import { OUTBOX_PREFIX, QUEUE_PREFIX, UNIFIED_PREFIX } from './unified.ts';

const ORDERS_STAY_LOST =
  'ACME orders cannot be put back: their challenges were completed against the former primary, and clients must order again. Their certificates are put back.';
const REQUESTS_STAY_LOST =
  'Requests for cross-cluster revocation cannot be put back. Revoke these certificates again, unless certs/unified-revoked lists them.';

const ACME_ORDER = { kind: 'acme-order', path: 'acme/new-order', staysLost: ORDERS_STAY_LOST };
const REQUEST = { kind: 'revocation-request', path: 'revoke', staysLost: REQUESTS_STAY_LOST };
const CERTIFICATE = { class: 'data', isLocal: true, recover: ifKnown(asLastStored) } as const;

export const pkiKeys: KeyTable = keyTable([
  // The certificate of an issuer and the pair of a key are put back with their item of the catalog.
  {
    keys: CATALOG,
    class: 'credential',
    putBack: CATALOG_RULES,
    recover: recoverCatalog,
    revokes: true,
    restore: restoreCatalog,
    holdsKeys: true,
  },
  {
    keys: 'issuer/',
    class: 'data',
    kind: 'issuer',
    path: 'issuer/',
    staysLost: '',
    recover: recoverListed,
    restore: restoreListed,
    holdsKeys: true,
  },
  {
    keys: 'key/',
    class: 'key-material',
    keyPath: 'key/',
    describedAt: ['key/{key_ref}'],
    kind: 'key',
    path: 'key/',
    recover: recoverListed,
    restore: restoreListed,
  },
  { keys: ROLE_PREFIX, class: 'grant', path: 'roles/', withMount: true },

  { keys: 'config/acme', class: 'setting', path: 'config/acme' },
  { keys: 'config/auto-tidy', class: 'setting', path: 'config/auto-tidy', restrictions: 'none' },
  { keys: 'config/cluster', class: 'setting', isLocal: true, path: 'config/cluster', restrictions: 'none' },
  { keys: 'config/crl', class: 'setting', putBack: [crlConfigPutBack] },
  { keys: 'config/urls', class: 'setting', path: 'config/urls' },

  { keys: CERTIFICATE_PREFIX, ...CERTIFICATE, putBack: [certificatePutBack(CERTIFICATE_PREFIX)] },
  { keys: METADATA_PREFIX, ...CERTIFICATE, putBack: [certificatePutBack(METADATA_PREFIX)] },
  {
    keys: REVOKED_PREFIX,
    class: 'revocation',
    isLocal: true,
    putBack: [revocationPutBack],
    recover: recoverRevocation,
  },
  {
    keys: 'listed/',
    class: 'revocation',
    isLocal: true,
    path: 'crl',
    staysLost: '',
    recover: recoverRevocation,
    restore: 'omit',
  },

  // The signed parts of a CRL are not recovered, because they can be rebuilt. Its metadata (next row) is recovered, so that CRL
  // numbers continue.
  { keys: 'crl/', names: /^[^/]+\/[^/]+\//, class: 'ephemeral', isLocal: true, path: 'crl' },
  { keys: 'crl/', class: 'index', isLocal: true, path: 'crl', recover: asLastStored },
  { keys: 'crl-stamp', class: 'index', path: 'crl' },
  { keys: RECOVERED, class: 'index', path: 'crl' },

  // After a failover each cluster reports again the revocations that its replication set lacks.
  { keys: QUEUE_PREFIX, class: 'revocation', ...REQUEST },
  { keys: UNIFIED_PREFIX, class: 'index', path: 'unified-crl', recover: asLastStored },
  { keys: OUTBOX_PREFIX, names: /^requested\//, class: 'revocation', isLocal: true, ...REQUEST },
  { keys: OUTBOX_PREFIX, class: 'index', isLocal: true, path: 'unified-crl', recover: asLastStored },

  { keys: 'tidy/run', class: 'ephemeral', isLocal: true, path: 'tidy' },
  { keys: ENABLED_TIME, class: 'index', isLocal: true, path: 'tidy' },

  {
    keys: ACCOUNT_PREFIX,
    class: 'credential',
    isLocal: true,
    putBack: [accountPutBack],
    recover: recoverAcme,
  },
  {
    keys: 'acme/eab/',
    class: 'credential',
    isLocal: true,
    kind: 'acme-eab',
    path: 'eab/',
    recover: recoverAcme,
  },
  { keys: 'acme/thumbprint/', class: 'index', isLocal: true, path: 'acme/new-account', recover: recoverAcme },
  { keys: 'acme/issued/', class: 'index', isLocal: true, ...ACME_ORDER, recover: recoverAcme },
  { keys: UNPROVEN_PREFIX, class: 'ephemeral', isLocal: true, path: 'acme/new-account' },
  { keys: ORDER_PREFIX, class: 'ephemeral', isLocal: true, ...ACME_ORDER },
]);
