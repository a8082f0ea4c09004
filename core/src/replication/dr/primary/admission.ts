/**
 * Decides whether a primary admits a peer, from its hello (the first frame of a connection). A lineage proof shows that the peer
 * has the replication set's keys, and a threat is evidence of another primary. Pure, so that every refusal is tested.
 */

import { type Features, unsupported } from '../../../storage/ledger/features.ts';
import { isExpired } from '../../link/enroll/registry.ts';
import { ENROLL_TEXT } from '../../link/enroll/texts.ts';
import { isSupportedPeer, tooOldText, unsupportedPeerText } from '../../link/program.ts';
import type { History } from '../../sync/lineage.ts';
import { COPY_TEXT } from '../copy-state.ts';
import { type Threat, threatOf } from '../fencing/threat.ts';
import type { KnownSecondary } from '../known-secondaries.ts';
import type { Hello, RefuseCode } from '../protocol/handshake.ts';
import { TEXT } from '../texts.ts';

export type Admission =
  | { readonly kind: 'welcome'; readonly row: KnownSecondary }
  | { readonly kind: 'refuse'; readonly code: RefuseCode; readonly text: string }
  /** The hello proves that another primary exists: fence first, then refuse. */
  | { readonly kind: 'threat'; readonly threat: Threat };

export type AdmissionFacts = {
  readonly setId: string;
  readonly clusterId: string;
  readonly history: History;
  /** Hash of the local WAL entry at the index of the sender's head; undefined when it is not retained. */
  readonly mineAtTheirHead: string | undefined;
  readonly fenced: boolean;
  /** The secondary that the certificate belongs to, by its pin; undefined when it is unknown. */
  readonly row: KnownSecondary | undefined;
  /** The sender is a former secondary, of an earlier epoch. It may report a promotion, but not follow. */
  readonly former: boolean;
  /** The sender is a copy: a cluster that was restored from a snapshot of this primary. */
  readonly copy: boolean;
  /** This cluster is a copy, and has the sender's row from its original. */
  readonly isOfOriginal?: boolean;
  /** The hello has a valid lineage proof (`protocol/lineage-proof.ts`). */
  readonly proven: boolean;
  /**
   * The sender is not enrolled, and has only keys from before the last root key rotation. It may query this primary, but not
   * fence it.
   */
  readonly outdated?: boolean;
  /** The ID of the current root key rotation. */
  readonly rotation?: string | undefined;
  /** Another process of the same secondary was active on another connection a moment ago. */
  readonly elsewhere: boolean;
  /** The features in use. */
  readonly features: Features;
  readonly now: number;
};

const refuse = (code: RefuseCode, text: string): Admission => ({ kind: 'refuse', code, text });

export function decideAdmission(hello: Hello, facts: AdmissionFacts): Admission {
  const { row } = facts;
  if (row === undefined) return refuse('revoked', 'this secondary was revoked or is not known');
  if (row.id !== hello.secondaryId)
    return refuse('identity', 'the certificate belongs to another secondary id');
  if (hello.setId !== facts.setId) return refuse('set', 'this primary belongs to another replication set');
  if (isExpired(row, facts.now, facts.rotation)) {
    return refuse('expired', 'the activation token has expired: revoke this id and make a new token');
  }
  if (row.usedBy !== undefined && row.usedBy !== hello.clusterId) {
    return refuse('used', 'the activation token was already used by another cluster: revoke this id first');
  }
  if ((row.proves === true || row.inherited !== undefined) && !facts.proven)
    return refuse('unproven', TEXT.unprovenCertificate);
  if (facts.fenced) return refuse('fenced', 'this cluster is fenced: it is no longer the primary of its set');
  const peer = {
    epochs: hello.epochs,
    head: hello.head,
    clusterId: hello.clusterId,
    announces: hello.purpose === 'announce',
  };
  const threat = threatOf(facts.history, facts.clusterId, peer, facts.mineAtTheirHead);
  // A restored copy that has opened no epoch must give way to this cluster, its original, whichever of the two was rolled back.
  const yields = threat?.kind === 'log' && facts.copy;
  // A bootstrapping cluster still holds its old data, which is unrelated to this set or about to be discarded.
  if (threat !== undefined && !yields && hello.purpose !== 'bootstrap') {
    if (facts.outdated) return refuse('unproven', ENROLL_TEXT.outdatedNews);
    if (facts.proven) return { kind: 'threat', threat };
    return refuse(
      'unproven',
      'a peer reports another primary, but has not proved that it shares the keys of this cluster',
    );
  }
  // A welcome would take a secondary from the original, or fence a cluster that announces a lower epoch (R62).
  if (facts.isOfOriginal) return refuse('busy', COPY_TEXT.refuses("admit the original's secondaries"));
  if (facts.former && hello.purpose !== 'announce') return refuse('revoked', TEXT.ofEarlierEpoch);
  // The version comes last, so that a cluster of any release can fence this one.
  const { features } = hello.abilities;
  if (!isSupportedPeer(features)) return refuse('version', unsupportedPeerText('secondary', hello.software));
  const lacking = unsupported(facts.features, features);
  if (lacking.length > 0) return refuse('version', tooOldText('the secondary', lacking));
  if (facts.elsewhere) return refuse('busy', 'this secondary is connected from another process');
  return { kind: 'welcome', row };
}
