/** What a secondary's pages lead with while its primary is gone, and what to do. */
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { type Contact, contactOf } from '../../cluster/contact.ts';
import { useSeenServing } from '../../cluster/summary-store.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { useUnknownSince } from '../../cluster/use-outage.ts';
import { Notice } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { contactTitle } from './contact-title.ts';

const OPERATION_TOKEN = <Link href="/dr-secondary/operation-token">operation token</Link>;
const FAIL_OVER = <Link href="/dr/failover">fail over to this cluster</Link>;
const UPDATE_PRIMARY = <Link href="/dr-secondary/update-primary">Update Primary</Link>;

/** A promotion is right only when there is no primary any more. */
const WHAT_NOW: Readonly<Record<Exclude<Contact['kind'], 'alive' | 'none'>, ReactNode>> = {
  revoked: (
    <>
      Do not promote this cluster while the primary is serving clients. To resume replication, enter a new
      activation token under {UPDATE_PRIMARY}.
    </>
  ),
  replaced: (
    <>
      Do not promote this cluster as well. To replicate from the new primary, enter an activation token from
      it under {UPDATE_PRIMARY}.
    </>
  ),
  demoted: (
    <>
      All of its writes are here. Generate an {OPERATION_TOKEN} with the key holders, then promote this
      cluster. If another cluster was already promoted, connect to it with {UPDATE_PRIMARY}.
    </>
  ),
  silent: (
    <>
      This cluster keeps retrying. If the primary is permanently lost, {FAIL_OVER}. That page first checks
      whether another cluster is serving.
    </>
  ),
  never: <>This cluster keeps retrying. If the primary is permanently lost, {FAIL_OVER}.</>,
};

export function PrimaryOutage() {
  const { dr } = useCluster();
  const here = useThisCluster().label;
  const now = useNow();
  const isServed = useSeenServing();
  const isKnown = useUnknownSince() === undefined;
  if (!isKnown || dr?.mode !== 'secondary' || dr.role === 'replaced') return null;
  const contact = contactOf(dr, now);
  const isStarting = contact.kind === 'never' && dr.lastError === '';
  if (contact.kind === 'alive' || contact.kind === 'none' || isStarting) return null;
  const isLinkCut = isServed && (contact.kind === 'silent' || contact.kind === 'never');
  return (
    <Notice
      tone={contact.kind === 'demoted' ? 'warning' : 'danger'}
      title={contactTitle(dr, contact, here)}
      runbook={
        isLinkCut || contact.kind === 'revoked' || contact.kind === 'replaced'
          ? 'the-dr-secondary-is-behind-or-not-ready'
          : 'the-primary-is-down'
      }
    >
      <p>{isLinkCut ? 'A primary still serves clients, so do not fail over.' : WHAT_NOW[contact.kind]}</p>
      {dr.autoFailover?.armed && (
        <p>Automatic failover is armed: if the primary is lost, this cluster takes over by itself.</p>
      )}
    </Notice>
  );
}
