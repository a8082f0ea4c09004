import { type ReactNode, useState } from 'react';
import { aclStore } from '../api/acl-store.ts';
import { useStore } from '../session/use-store.ts';
import { Loading } from './page.tsx';

/**
 * Renders its children once the token's rules are loaded, for those that consult them only once, such as a redirect or a field's
 * initial value. They stay mounted when the rules are reloaded.
 */
export function AfterAcl({ children }: { readonly children: ReactNode }) {
  const isKnown = useStore(aclStore) !== undefined;
  const [wasKnown, setWasKnown] = useState(isKnown);
  if (isKnown && !wasKnown) setWasKnown(true);
  return wasKnown ? children : <Loading what="Loading your permissions" />;
}
