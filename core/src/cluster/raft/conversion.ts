/**
 * Turns a lone node, which runs without etcd, into the first member of a Raft cluster. Its data stays where it is, as sequence 0
 * of an empty commit log. A member is the etcd process, with its files, through which a node takes part in the consensus. The
 * seal entries are the seal configuration and the encrypted root key.
 *
 *   1. note in the embedded store that the member's files are uncommitted
 *   2. start the member, while the node serves
 *   3. stop the `Vault` instance
 *   4. commit, with one write to the embedded store
 *
 * Until step 4 a failure or the next start discards the member.
 */

import type { RaftCandidate } from '../../model/ha/raft.ts';
import type { SealEntries } from '../../storage/seal/seal-entries.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import type { Member, RaftHost } from './host.ts';

export type ConversionDeps = {
  readonly host: RaftHost;
  readonly store: EmbeddedStore;
  readonly self: RaftCandidate;
  /** Holds new requests and ends all writing. Returns the seal entries as of then. */
  stopServing(): Promise<SealEntries>;
};

/** Converts the node. If this rejects, it is still a lone node. */
export async function convertToMember({ host, store, self, stopServing }: ConversionDeps): Promise<Member> {
  await host.saveNodeId(self.id);
  await store.setUncommittedMember(true);
  let member: Member | undefined;
  let entries: SealEntries;
  try {
    member = await host.foundCluster(self);
    entries = await stopServing();
  } catch (error) {
    await member?.close();
    await host.discardMember();
    await store.setUncommittedMember(false);
    throw error;
  }
  try {
    await store.becomeFounder(entries);
  } catch (error) {
    // A commit that failed may still be on the disk. Only the next start knows, so the member's files stay.
    await member.close();
    throw error;
  }
  return member;
}
