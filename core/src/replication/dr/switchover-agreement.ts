/**
 * The agreement between a secondary and its primary before a takeover: the CA under which the secondary will serve, and that
 * primary's enrolment as its secondary.
 *
 *   switchover  Every promotion honours it, so the old primary can follow however the switchover ends.
 *   failover    Made before automatic failover is armed. Only an automatic promotion enrols the old primary.
 *
 * Where both exist, they have the same certificates. The primary stores its half as an agreed link: the addresses and credentials
 * with which it will connect to that secondary.
 */
import { sameJson } from '../../base/json.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { ActivationPayload } from '../link/enroll/activation.ts';
import { type Certificates, certificatesIn, pairsIn } from '../link/enroll/certificates.ts';
import { linkWithPin } from '../link/primary-link.ts';
import type { DrContext } from './context.ts';
import { type KnownSecondary, listSecondaries } from './known-secondaries.ts';
import { withAddressesOf } from './protocol/dial.ts';
import { fenceIn, type Link } from './rows.ts';

export const AGREEMENT_KEYS = {
  switchover: 'own/replication/dr/inheritance',
  failover: 'own/replication/dr/failover-agreement',
} as const;
/** The primary's half of its failover agreements. */
const LINKS_KEY = 'own/replication/dr/agreed-links';
/**
 * The most agreed links that a primary keeps: for the secondary that is designated to take over, and for those designated before
 * it, which may not have noticed the change.
 */
const LINKS_MAX = 4;

type Purpose = keyof typeof AGREEMENT_KEYS;

export type SwitchoverAgreement = Certificates & {
  /** The agreement holds while this cluster follows the primary with this key. */
  readonly primaryPin: string;
  readonly former: KnownSecondary;
  readonly activation: ActivationPayload;
  /** When the primary was told to proceed, by this cluster's wall clock. It stopped its writes no earlier. */
  readonly agreed: number | undefined;
};

/**
 * The agreed links, newest first. They are valid while this cluster is the primary with this server certificate, or a renewal of
 * it.
 */
type AgreedLinks = { readonly certificate: string; readonly links: readonly Link[] };

/** On a secondary: returns the stored agreement, if it was made with the current primary. */
export async function loadAgreement(
  dr: DrContext,
  purpose: Purpose = 'switchover',
): Promise<SwitchoverAgreement | undefined> {
  const row = dr.state.row();
  if (row.mode !== 'secondary') return undefined;
  const kept = await dr.deps.barrier.read((tx) => getJson<SwitchoverAgreement>(tx, AGREEMENT_KEYS[purpose]));
  return linkWithPin(row.link, kept?.primaryPin) && kept;
}

export function saveAgreement(
  dr: DrContext,
  agreement: SwitchoverAgreement | undefined,
  purpose: Purpose = 'switchover',
): Promise<void> {
  return dr.deps.barrier.transact(async (tx) => {
    if (agreement === undefined) tx.delete(AGREEMENT_KEYS[purpose]);
    else putJson(tx, AGREEMENT_KEYS[purpose], agreement);
  });
}

/**
 * Returns the agreement that a promotion applies. A manual promotion uses the certificates too, so that it can tell the old
 * primary why it is not enrolled.
 */
export async function agreementAtPromotion(
  dr: DrContext,
  isAutomatic: boolean,
): Promise<(Certificates & { readonly former?: KnownSecondary }) | undefined> {
  const switchover = await loadAgreement(dr);
  if (switchover !== undefined) return switchover;
  const failover = await loadAgreement(dr, 'failover');
  return isAutomatic ? failover : failover && certificatesIn(failover);
}

/** On the primary: stores the `link` that it will follow if that cluster replaces it. */
export function saveAgreedLink(dr: DrContext, link: Link): Promise<void> {
  return dr.deps.barrier.transact(async (tx) => {
    const { certificate, links } = await loadLinks(dr, tx);
    // The successor accepts only the first X25519 key (`packageKey`) that it sees for this cluster. So the key is kept, in case
    // this cluster comes back from an older disk.
    const { packageKey } = links.find(({ primaryPin }) => primaryPin === link.primaryPin) ?? link;
    const others = links.filter(({ primaryClusterId }) => primaryClusterId !== link.primaryClusterId);
    const next = { certificate, links: [{ ...link, packageKey }, ...others].slice(0, LINKS_MAX) };
    // A primary whose disks are full must still be able to confirm it, so that the pair arms.
    if (!sameJson(next, await getJson(tx, LINKS_KEY))) putJson(tx, LINKS_KEY, next);
  });
}

/** On a fenced primary: the agreed link to its successor, whose nodes may have moved since. */
export async function agreedLink(dr: DrContext): Promise<Link | undefined> {
  const { links } = await dr.deps.barrier.read((tx) => loadLinks(dr, tx));
  const { epoch, successor } = fenceIn(dr.state.row()) ?? {};
  const enrolled = await dr.deps.barrier.read(listSecondaries);
  // Without an epoch that names the successor, a revoked cluster must not pass for it.
  const link = links.find(({ primaryClusterId: id }) =>
    epoch === undefined ? enrolled.some(({ usedBy }) => usedBy === id) : id === epoch.clusterId,
  );
  return link && successor ? withAddressesOf(link, successor) : link;
}

async function loadLinks({ state }: DrContext, tx: ReadTx): Promise<AgreedLinks> {
  const row = state.row();
  const certificate = row.mode === 'primary' ? row.server.certificate : '';
  const stored = await getJson<AgreedLinks>(tx, LINKS_KEY);
  const holds =
    row.mode === 'primary' && pairsIn(row).some(({ server }) => server.certificate === stored?.certificate);
  return { certificate, links: (holds && stored?.links) || [] };
}
