import { call } from '../../api/call.ts';
import { refresh } from '../../cluster/watch.ts';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { type ReplicationType, TYPES } from './types.ts';

export function RevokeButton({
  type,
  id,
  why,
}: {
  readonly type: ReplicationType;
  readonly id: string;
  readonly why: string | undefined;
}) {
  return (
    <ActionButton
      label="Revoke"
      why={why}
      title={`Revoke ${id}?`}
      confirm="Revoke"
      danger
      typed={confirmWord(id)}
      act={async () => {
        await call(TYPES[type].revokeSecondary, 'update', { id });
        await refresh();
      }}
    >
      <p>
        Are you sure you want to revoke <strong>{id}</strong>? It is disconnected immediately, and this
        primary refuses it from then on. It keeps its data, and receives no more writes. The root key that it
        has is replaced. The ID can be used for a new token.
      </p>
      {type === 'performance' && (
        <p>It goes on serving the secrets that it has. Rotate those that it must no longer know.</p>
      )}
    </ActionButton>
  );
}
