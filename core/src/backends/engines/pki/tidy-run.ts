/**
 * A tidy run deletes expired certificates, revocations, issuers and ACME data. A tidy run is stored as an entry with its position
 * and counts. Each step advances it in the transaction that does the work.
 */

import type { TIDY_SETTINGS } from '@holdfast/api/endpoints/pki-revocation';
import { paceOf } from '../../../base/pace.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import {
  ACCOUNT_PREFIX,
  deleteAccount,
  deleteOrder,
  getAccount,
  ORDER_PREFIX,
  type Order,
  putAccount,
} from './acme/records.ts';
import { findIssuer, getCatalog, issuerCertificate, type PkiStorage } from './catalog.ts';
import { removeIssuers } from './catalog-changes.ts';
import { outdateLists, outdateListsEverywhere } from './crl-store.ts';
import type { Settings } from './settings.ts';
import {
  CERTIFICATE_PREFIX,
  getCertificate,
  getRevocation,
  issuerOfRevocation,
  listedKeys,
  METADATA_PREFIX,
  REVOKED_PREFIX,
} from './stored.ts';
import {
  deleteUnified,
  QUEUE_PREFIX,
  type QueuedRequest,
  UNIFIED_REVOKED_PREFIX,
  unifiedRevocations,
} from './unified.ts';

export type TidySettings = Settings<typeof TIDY_SETTINGS>;

export const NO_COUNTS = {
  cert_store_deleted_count: 0,
  revoked_cert_deleted_count: 0,
  missing_issuer_cert_count: 0,
  cert_metadata_deleted_count: 0,
  total_acme_account_count: 0,
  acme_account_deleted_count: 0,
  acme_account_revoked_count: 0,
  acme_orders_deleted_count: 0,
  revocation_queue_deleted_count: 0,
  cross_revoked_cert_deleted_count: 0,
  cmpv2_nonce_deleted_count: 0,
};

export type TidyRun = {
  readonly settings: TidySettings;
  readonly state: 'Running' | 'Finished' | 'Cancelled';
  readonly startTime: number;
  /** The time of the latest step. */
  readonly time: number;
  /** The key after which the next step begins. */
  readonly after: string;
  readonly checked: number;
  readonly counts: Readonly<typeof NO_COUNTS>;
};

/** The context of one step of a tidy run. */
export type Sweep = PkiStorage & {
  readonly settings: TidySettings;
  readonly now: number;
  readonly counts: typeof NO_COUNTS;
};

/** One kind of entry to tidy: its storage prefix, the settings that enable it, and the function that handles each entry. */
type Phase = {
  readonly prefix: string;
  readonly switches: readonly (keyof TidySettings)[];
  /** It removes shared entries, so a performance secondary leaves it to the primary. */
  readonly isShared?: true;
  readonly visit: (sweep: Sweep, name: string) => Promise<void>;
};

const PHASES: readonly Phase[] = [
  { prefix: CERTIFICATE_PREFIX, switches: ['tidy_cert_store'], visit: tidyCertificate },
  {
    prefix: REVOKED_PREFIX,
    switches: ['tidy_revoked_certs', 'tidy_revoked_cert_issuer_associations'],
    visit: tidyRevocation,
  },
  { prefix: METADATA_PREFIX, switches: ['tidy_cert_metadata'], visit: tidyMetadata },
  { prefix: 'issuer/', switches: ['tidy_expired_issuers'], isShared: true, visit: tidyIssuer },
  { prefix: ORDER_PREFIX, switches: ['tidy_acme'], visit: tidyOrder },
  { prefix: ACCOUNT_PREFIX, switches: ['tidy_acme'], visit: tidyAccount },
  { prefix: QUEUE_PREFIX, switches: ['tidy_revocation_queue'], isShared: true, visit: tidyRequest },
  {
    prefix: UNIFIED_REVOKED_PREFIX,
    switches: ['tidy_cross_cluster_revoked_certs'],
    isShared: true,
    visit: tidyUnified,
  },
];

const RUN = 'tidy/run';
const STEP_KEYS_MAX = 128;

export function getRun(view: ReadTx): Promise<TidyRun | undefined> {
  return getJson<TidyRun>(view, RUN);
}

export function putRun(view: Tx, run: TidyRun): TidyRun {
  putJson(view, RUN, run);
  return run;
}

export function beginRun({ view, env }: PkiStorage, settings: TidySettings): TidyRun {
  const now = env.clock.now();
  return putRun(view, {
    settings,
    state: 'Running',
    startTime: now,
    time: now,
    after: '',
    checked: 0,
    counts: NO_COUNTS,
  });
}

/** Tidies the next page of entries and stores the new position, or finishes the run. */
export async function advanceRun(
  { view, env }: PkiStorage,
  run: TidyRun,
  isWritable: boolean,
): Promise<TidyRun> {
  const { settings } = run;
  const sweep = { view, env, settings, now: env.clock.now(), counts: { ...run.counts } };
  const wanted = PHASES.filter(
    ({ switches, isShared }) => (isWritable || !isShared) && switches.some((name) => settings[name]),
  );
  const reached = Math.max(
    0,
    wanted.findIndex(({ prefix }) => run.after.startsWith(prefix)),
  );
  const pace = paceOf(env);
  for (const { prefix, visit } of wanted.slice(reached)) {
    const keys = await view.scan(
      prefix,
      settings.pause_duration > 0 ? 1 : STEP_KEYS_MAX,
      run.after.startsWith(prefix) ? run.after : undefined,
    );
    for (const key of keys) {
      await visit(sweep, key.slice(prefix.length));
      await pace();
    }
    const after = keys.at(-1);
    if (after !== undefined)
      return putRun(view, {
        ...run,
        time: sweep.now,
        after,
        checked: run.checked + keys.length,
        counts: sweep.counts,
      });
  }
  if (run.counts.revoked_cert_deleted_count > 0) outdateLists(sweep);
  if (isWritable && run.counts.cross_revoked_cert_deleted_count > 0) outdateListsEverywhere(sweep);
  return putRun(view, { ...run, state: 'Finished', time: sweep.now });
}

function isOver({ now, settings }: Sweep, notAfter: number): boolean {
  return now > notAfter + settings.safety_buffer;
}

async function tidyCertificate(sweep: Sweep, serial: string): Promise<void> {
  const certificate = await getCertificate(sweep.view, serial);
  if (certificate === undefined || !isOver(sweep, certificate.notAfter)) return;
  sweep.view.delete(CERTIFICATE_PREFIX + serial);
  sweep.counts.cert_store_deleted_count += 1;
}

async function tidyRevocation(sweep: Sweep, serial: string): Promise<void> {
  const { view, settings, counts } = sweep;
  const revocation = await getRevocation(view, serial);
  if (revocation === undefined) return;
  if (
    settings.tidy_revoked_cert_issuer_associations &&
    !issuerOfRevocation(await getCatalog(view), revocation)
  )
    counts.missing_issuer_cert_count += 1;
  if (!settings.tidy_revoked_certs || !isOver(sweep, revocation.notAfter)) return;
  for (const key of [REVOKED_PREFIX + serial, CERTIFICATE_PREFIX + serial, ...listedKeys(serial, revocation)])
    view.delete(key);
  counts.revoked_cert_deleted_count += 1;
}

async function tidyMetadata(sweep: Sweep, serial: string): Promise<void> {
  const metadata = await getJson<{ expiration: string }>(sweep.view, METADATA_PREFIX + serial);
  if (metadata === undefined || !isOver(sweep, Date.parse(metadata.expiration))) return;
  sweep.view.delete(METADATA_PREFIX + serial);
  sweep.counts.cert_metadata_deleted_count += 1;
}

async function tidyIssuer(sweep: Sweep, id: string): Promise<void> {
  const catalog = await getCatalog(sweep.view);
  const issuer = findIssuer(catalog, id);
  if (issuer === undefined || id === catalog.defaultIssuer) return;
  const { notAfter } = await issuerCertificate(sweep.view, issuer);
  if (sweep.now > notAfter + sweep.settings.issuer_safety_buffer) await removeIssuers(sweep, [issuer]);
}

async function tidyOrder(sweep: Sweep, name: string): Promise<void> {
  const order = await getJson<Order>(sweep.view, ORDER_PREFIX + name);
  if (order === undefined || !isOver(sweep, order.issued?.notAfter ?? order.expireTime)) return;
  deleteOrder(sweep.view, order);
  sweep.counts.acme_orders_deleted_count += 1;
}

async function tidyAccount({ view, settings, now, counts }: Sweep, id: string): Promise<void> {
  const account = await getAccount(view, id);
  if (account === undefined) return;
  counts.total_acme_account_count += 1;
  if (
    now <= account.activeTime + settings.acme_account_safety_buffer ||
    (await view.scan(`${ORDER_PREFIX}${id}/`, 1)).length > 0
  )
    return;
  if (account.status === 'valid') {
    putAccount(view, { ...account, status: 'revoked', activeTime: now });
    counts.acme_account_revoked_count += 1;
  } else {
    deleteAccount(view, account);
    counts.acme_account_deleted_count += 1;
  }
}

async function tidyRequest({ view, settings, now, counts }: Sweep, serial: string): Promise<void> {
  const request = await getJson<QueuedRequest>(view, QUEUE_PREFIX + serial);
  if (request === undefined || now <= request.time + settings.revocation_queue_safety_buffer) return;
  view.delete(QUEUE_PREFIX + serial);
  counts.revocation_queue_deleted_count += 1;
}

async function tidyUnified(sweep: Sweep, serial: string): Promise<void> {
  const revocations = await unifiedRevocations(sweep.view, serial);
  if (!revocations.every(({ notAfter }) => isOver(sweep, notAfter))) return;
  deleteUnified(sweep.view, serial, revocations);
  sweep.counts.cross_revoked_cert_deleted_count += 1;
}
