/** The link state shown in every list of secondaries, for both types of replication. */
import { Empty, Tag } from '../../components/page.tsx';
import type { ReplicationType } from './types.ts';

/** `connected` is undefined for a secondary that has not contacted this primary since it started. */
export function LinkTag({ connected }: { readonly connected: boolean | undefined }) {
  if (connected === undefined) return <Tag>Not seen since startup</Tag>;
  return connected ? <Tag tone="success">Connected</Tag> : <Tag tone="danger">Disconnected</Tag>;
}

export function NoSecondaries({ type }: { readonly type: ReplicationType }) {
  return (
    <Empty title={`No known ${type} secondary clusters associated with this cluster`}>
      Add one to generate an activation token, with which another cluster can join as a secondary.
    </Empty>
  );
}
