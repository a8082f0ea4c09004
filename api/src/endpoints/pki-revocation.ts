/** PKI: revocation, CRLs, OCSP, and the removal of expired certificates. */
import { field, ISSUER_PATH, locally, pkiPaths, unauthenticated, withToken } from './pki-fields.ts';

const REVOKED = {
  serial_number: {
    ...field.text(
      'Required unless certificate is given. Serial number in hexadecimal, with colons or hyphens.',
    ),
    pasted: true,
  },
  certificate: field.text(
    'The certificate instead of its number, PEM. An issuer of this mount must have signed it.',
  ),
} as const;

export const pkiRevoke = pkiPaths(['revoke'], {
  description: 'OCSP and the next CRL report the certificate as revoked.',
  fields: REVOKED,
  revokes: 'certificate',
  operations: { update: locally(withToken('Revoke a certificate')) },
});

export const pkiRevokeWithKey = pkiPaths(['revoke-with-key'], {
  description: 'The holder of a certificate revokes it by presenting its private key.',
  fields: {
    ...REVOKED,
    private_key: { ...field.text('Required. The private key of the certificate, PEM.'), sensitive: true },
  },
  revokes: 'certificate',
  operations: { update: locally(withToken('Revoke a certificate with its key')) },
});

/** Vault returns these durations exactly as they were written. */
const period = field.nameOr;

export const CRL_SETTINGS = {
  expiry: period('Lifetime of a CRL.', '72h'),
  disable: field.flag('CRLs list no certificates.'),
  auto_rebuild: field.flag(
    'A CRL stays the same until its grace period. Otherwise each revocation rebuilds it.',
  ),
  auto_rebuild_grace_period: period('How long before its expiry a CRL is rebuilt.', '12h'),
  enable_delta: field.flag('Delta CRLs list the revocations since the complete one. Needs auto_rebuild.'),
  delta_rebuild_interval: period('The server replaces a delta CRL after this time.', '15m'),
  max_crl_entries: {
    type: 'int',
    default: -1,
    description: 'The server refuses to build a CRL with more entries. -1 is no limit.',
  },
  ocsp_disable: field.flag('The OCSP responder answers "unauthorized".'),
  ocsp_expiry: period('Lifetime of an OCSP response. 0 omits nextUpdate.', '12h'),
  unified_crl: field.flag(
    'unified-crl and unified-ocsp cover the revocations of all clusters of a performance replication set.',
  ),
  unified_crl_on_existing_paths: field.flag(
    'crl and ocsp answer as unified-crl and unified-ocsp do. Needs unified_crl.',
  ),
  cross_cluster_revocation: field.flag(
    'Revoking a serial number that this cluster lacks queues a request for the cluster that issued it.',
  ),
} as const;

export const pkiConfigCrl = pkiPaths(['config/crl'], {
  description: 'Lifetimes and rebuilding of CRLs and OCSP responses.',
  fields: CRL_SETTINGS,
  operations: {
    read: withToken('Read the settings of revocation'),
    update: withToken('Change the settings of revocation'),
  },
});

export const pkiCrl = pkiPaths(
  [
    ...['crl', 'crl/delta', 'unified-crl', 'unified-crl/delta'].flatMap((list) => [
      list,
      `${list}/pem`,
      `${ISSUER_PATH}/${list}`,
      `${ISSUER_PATH}/${list}/pem`,
      `${ISSUER_PATH}/${list}/der`,
    ]),
    'cert/crl',
    'cert/delta-crl',
    'cert/unified-crl',
    'cert/unified-delta-crl',
  ],
  {
    description: 'The revocation list of an issuer, or of the default one.',
    fields: {},
    operations: { read: locally(unauthenticated('Read a CRL')) },
  },
);

export const pkiRotateCrl = pkiPaths(['crl/rotate', 'crl/rotate-delta'], {
  description: 'Every issuer signs a new list.',
  fields: {},
  operations: { read: locally(withToken('Rebuild the CRLs')) },
});

const OWN_LIST = {
  crl_number: { type: 'int', default: 0, description: 'Number of the new list.' },
  delta_crl_base_number: {
    type: 'int',
    default: -1,
    description: 'Number of the base CRL, for a delta CRL. -1 creates a complete CRL.',
  },
  next_update: field.duration('Lifetime of the list.', '72h'),
  format: field.choice('Encoding of the response.', 'pem', 'der'),
} as const;

export const pkiResignCrls = pkiPaths([`${ISSUER_PATH}/resign-crls`], {
  description: 'Combines lists that this issuer signed in several places.',
  fields: { ...OWN_LIST, crls: field.list('The lists, each in PEM.') },
  operations: { update: locally(withToken('Combine CRLs')) },
});

export const pkiSignRevocationList = pkiPaths([`${ISSUER_PATH}/sign-revocation-list`], {
  description: 'Signs a list of the given entries, and stores nothing.',
  fields: {
    ...OWN_LIST,
    revoked_certs: { type: 'any', description: 'A list of {serial_number, revocation_time, extensions}.' },
    extensions: { type: 'any', description: 'A list of {id, critical, value}, each value DER in base64.' },
  },
  operations: { update: locally(withToken('Sign a CRL')) },
});

export const pkiOcspByPost = pkiPaths(['ocsp', 'unified-ocsp'], {
  description: 'The responder of RFC 6960. The body has the type application/ocsp-request.',
  fields: { req: field.text('The request in base64, where the body is JSON.') },
  operations: { update: locally(unauthenticated('Ask for the status of a certificate')) },
});

export const pkiOcspByGet = pkiPaths(['ocsp/{req...}', 'unified-ocsp/{req...}'], {
  description: 'The responder of RFC 6960.',
  fields: {},
  operations: { read: locally(unauthenticated('Ask for the status of a certificate')) },
});

const UNUSED = 'Accepted for compatibility; has no effect.';

export const TIDY_SETTINGS = {
  tidy_cert_store: field.flag('Removes expired certificates.'),
  tidy_revoked_certs: field.flag('Removes expired certificates that were revoked, also from the CRL.'),
  tidy_revoked_cert_issuer_associations: field.flag('Counts the revoked certificates whose issuer is gone.'),
  tidy_expired_issuers: field.flag('Removes expired issuers, except the default. Their keys stay.'),
  tidy_acme: field.flag('Removes expired ACME orders and unused accounts.'),
  tidy_cert_metadata: field.flag('Removes the metadata of expired certificates.'),
  safety_buffer: field.duration('How long a certificate is kept after it expires.', '72h'),
  issuer_safety_buffer: field.duration('How long an issuer is kept after it expires.', '8760h'),
  acme_account_safety_buffer: field.duration(
    'An account without orders is revoked after this time, and removed after the same again.',
    '720h',
  ),
  pause_duration: field.duration('Pause after each certificate.'),
  tidy_move_legacy_ca_bundle: field.flag(UNUSED),
  tidy_revocation_queue: field.flag(
    'On a performance primary: removes revocation requests that no cluster has served.',
  ),
  tidy_cross_cluster_revoked_certs: field.flag(
    'On a performance primary: removes expired certificates from the unified CRL.',
  ),
  tidy_cmpv2_nonce_store: field.flag(UNUSED),
  revocation_queue_safety_buffer: field.duration('How long a revocation request stays in the queue.', '48h'),
} as const;

const OLD_TIDY_NAME = {
  ...field.flag('The older name of tidy_revoked_certs.'),
  sameAs: 'tidy_revoked_certs',
  deprecated: true,
} as const;

const REVOKED_BUFFER = {
  type: 'duration',
  deprecated: true,
  description:
    "OpenBao's buffer for revoked certificates. If it is longer, it replaces safety_buffer for all certificates.",
} as const;

export const pkiTidy = pkiPaths(['tidy'], {
  description: 'Runs in the background, and resumes after a restart or a failover.',
  fields: {
    ...TIDY_SETTINGS,
    tidy_revocation_list: OLD_TIDY_NAME,
    revoked_safety_buffer: REVOKED_BUFFER,
  },
  operations: { update: locally(withToken('Remove expired certificates')) },
});

export const pkiTidyStatus = pkiPaths(['tidy-status'], {
  description: 'Settings, progress and counts of the latest run.',
  fields: {},
  operations: { read: locally(withToken('Read the status of tidy')) },
});

export const pkiTidyCancel = pkiPaths(['tidy-cancel'], {
  description: 'Stops the current run.',
  fields: {},
  operations: { update: locally(withToken('Cancel tidy')) },
});

export const AUTO_TIDY_SETTINGS = {
  enabled: field.flag('Tidy runs automatically.'),
  interval_duration: field.duration('Time from the end of one run to the start of the next.', '12h'),
  ...TIDY_SETTINGS,
  min_startup_backoff_duration: field.duration(
    'A run that is overdue when the server starts waits at least this long.',
    '5m',
  ),
  max_startup_backoff_duration: field.duration(
    'A run that is overdue when the server starts waits at most this long.',
    '15m',
  ),
  maintain_stored_certificate_counts: field.flag(
    'tidy-status counts the stored and the revoked certificates.',
  ),
  publish_stored_certificate_count_metrics: field.flag('These counts also become metrics, after each run.'),
} as const;

export const pkiConfigAutoTidy = pkiPaths(['config/auto-tidy'], {
  description: 'The settings of tidy, with an interval.',
  fields: {
    ...AUTO_TIDY_SETTINGS,
    tidy_revocation_list: OLD_TIDY_NAME,
    revoked_safety_buffer: REVOKED_BUFFER,
  },
  operations: {
    read: withToken('Read the settings of automatic tidy'),
    update: withToken('Change the settings of automatic tidy'),
  },
});
