/** Replaces every page of a locked namespace. */
import { PageHeader } from '../../components/page.tsx';
import { noteNamespaceChange } from '../../session/namespace.ts';
import { useNamespace } from '../../session/use-store.ts';
import { UnlockButton } from './unlock.tsx';

export default function Locked() {
  const namespace = useNamespace();
  return (
    <>
      <PageHeader title="Namespace locked">
        An administrator has locked {namespace} or one of its ancestors. It serves no requests until it is
        unlocked.
      </PageHeader>
      <div className="form-actions">
        <UnlockButton path="" name={namespace} onDone={noteNamespaceChange} />
      </div>
    </>
  );
}
