/**
 * Builds the CRLs for the export of a PKI mount. The target (Vault or OpenBao) serves a stored CRL, and builds none when it
 * starts. So the export signs a complete and an empty delta CRL for each CA, with the revocations of all clusters that this one
 * knows. The target continues their numbers.
 */

import { authorityFor } from '../../../../backends/engines/pki/authority.ts';
import {
  authorityOf,
  type Catalog,
  type Issuer,
  issuerCertificate,
} from '../../../../backends/engines/pki/catalog.ts';
import { revocationPages } from '../../../../backends/engines/pki/crl-build.ts';
import { getRecovered, JUMP_MIN, unifiedListNumber } from '../../../../backends/engines/pki/crl-number.ts';
import {
  crlConfig,
  getHead,
  LIST_KINDS,
  listSigners,
  periodMs,
} from '../../../../backends/engines/pki/crl-store.ts';
import { type Bytes, concat } from '../../../../base/bytes.ts';
import { uuid } from '../../../../base/ids.ts';
import { paceOf } from '../../../../base/pace.ts';
import { signCrl, writeCrlEntry } from '../../../../base/x509/write-crl.ts';
import type { ExportItem } from '../../../contract/exporter.ts';
import { goTimeOf } from '../../../contract/fields.ts';
import { signsCrlsInGo } from './issuers-export.ts';

/** Nine tenths of the default `max_entry_size` of the target's Raft storage. */
const CRL_BYTES_LARGE = 0.9 * 1024 * 1024;

type Crl = { readonly id: string; readonly number: number };

export async function exportCrls(item: ExportItem, catalog: Catalog): Promise<void> {
  const config = await crlConfig.get(item.view);
  const nextUpdate = item.now + periodMs(config.expiry);
  const pace = paceOf(item.env);
  // A CA that signs no CRL now keeps its number, in case it does again.
  const crls = new Map<string, Crl>();
  for (const issuer of catalog.issuers) {
    if (!crls.has(authorityOf(issuer)))
      crls.set(authorityOf(issuer), { id: uuid(item.env.entropy), number: await nextNumber(item, issuer) });
    await pace();
  }
  const renewed: Crl[] = [];
  for (const issuer of listSigners(catalog)) {
    const crl = crls.get(authorityOf(issuer));
    if (crl === undefined) continue;
    await signCrls(item, issuer, crl, config.disable ? [] : await entriesOf(item, issuer), nextUpdate);
    // Schedule the renewal only if the target can sign this CRL. Otherwise it would stay expired, and start a rebuild every
    // minute.
    if (signsCrlsInGo(await issuerCertificate(item.view, issuer))) renewed.push(crl);
  }
  const byId = (all: Iterable<Crl>, value: (crl: Crl) => unknown) =>
    Object.fromEntries([...all].map((crl) => [crl.id, value(crl)]));
  item.put('crls/config', {
    issuer_id_crl_map: Object.fromEntries(
      catalog.issuers.map((issuer) => [issuer.id, crls.get(authorityOf(issuer))?.id]),
    ),
    crl_number_map: byId(crls.values(), ({ number }) => number + 2),
    last_complete_number_map: byId(crls.values(), ({ number }) => number),
    crl_expiration_map: byId(renewed, () => goTimeOf(nextUpdate)),
    last_modified: goTimeOf(item.now),
    delta_last_modified: goTimeOf(item.now),
  });
  if (renewed.length > 0 && !config.auto_rebuild && !config.disable)
    item.report(
      'note',
      'without auto_rebuild, the target does not renew a CRL before it expires; set auto_rebuild=true there, or read crl/rotate regularly',
      'config/crl',
    );
}

/**
 * Returns a CRL number above any that a client may have. That includes a CRL that a failover has lost, and a unified one of
 * another cluster; both are numbered by the time.
 */
async function nextNumber({ view, now }: ExportItem, issuer: Issuer): Promise<number> {
  const heads = await Promise.all(LIST_KINDS.map((kind) => getHead(view, issuer, kind)));
  const lowest = (await getRecovered(view))?.lowestNumber ?? 0;
  return Math.max(unifiedListNumber(now), lowest, ...heads.map((head) => head?.number ?? 0)) + JUMP_MIN;
}

async function entriesOf({ view, env }: ExportItem, issuer: Issuer): Promise<readonly Bytes[]> {
  const parts: Bytes[] = [];
  for await (const page of revocationPages({ env, read: (work) => work(view) }, issuer, 'unified-complete'))
    parts.push(concat(...page.map(writeCrlEntry)));
  return parts;
}

async function signCrls(
  item: ExportItem,
  issuer: Issuer,
  { id, number }: Crl,
  entries: readonly Bytes[],
  nextUpdate: number,
): Promise<void> {
  const authority = await authorityFor(item, issuer.id, 'crl-signing');
  const pace = paceOf(item.env);
  const times = { thisUpdate: item.now, nextUpdate };
  const complete = await signCrl(authority, { ...times, number, baseNumber: undefined, entries }, pace);
  const delta = { ...times, number: number + 1, baseNumber: number, entries: [] };
  item.put(`crls/${id}`, complete);
  item.put(`crls/${id}-delta`, await signCrl(authority, delta, pace));
  if (complete.length > CRL_BYTES_LARGE)
    item.report(
      'note',
      'the target stores a CRL in one entry, and cannot rebuild one above 1 MiB by default; raise max_entry_size in its Raft storage, or run tidy first',
      `issuer/${issuer.id}/crl`,
    );
}
