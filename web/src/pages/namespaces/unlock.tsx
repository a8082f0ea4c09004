import { sysNamespaceUnlock } from '@holdfast/api/endpoints/sys-namespaces';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { TokenField } from '../../components/field.tsx';
import { useSession } from '../../session/use-store.ts';

/** The endpoint that unlocks the current namespace. Its path has no trailing slash, which a write must not have. */
const UNLOCK_OWN = { ...sysNamespaceUnlock, path: 'namespaces/api-lock/unlock' };

/** A button that unlocks a namespace. `path` names a child, or is '' for the current namespace. */
export function UnlockButton({
  path,
  name,
  why,
  onDone,
}: {
  readonly path: string;
  readonly name: string;
  readonly why?: string | undefined;
  readonly onDone: () => void;
}) {
  const [key, setKey] = useState('');
  const isRoot = useSession().session?.policies.includes('root') === true;
  return (
    <ActionButton
      label="Unlock namespace"
      why={why}
      title={`Unlock ${name}?`}
      confirm="Unlock"
      blocked={key === '' && !isRoot ? 'Enter the unlock key.' : undefined}
      act={async () => {
        await call(path === '' ? UNLOCK_OWN : sysNamespaceUnlock, 'update', { path, unlock_key: key });
        setKey('');
        onDone();
      }}
    >
      <TokenField
        label="Unlock key"
        optional={isRoot}
        value={key}
        onChange={setKey}
        help="It was shown when the namespace was locked. A root token needs no key."
      />
    </ActionButton>
  );
}
