import { type ReactNode, useState } from 'react';
import { aclStore } from '../api/acl-store.ts';
import { useStore } from '../session/use-store.ts';
import { Loading } from './page.tsx';

/** For what consults the token's rules only once, such as a redirect or the first value of a field. It stays when they are read again. */
export function AfterAcl({ children }: { readonly children: ReactNode }) {
  const isKnown = useStore(aclStore) !== undefined;
  const [wasKnown, setWasKnown] = useState(isKnown);
  if (isKnown && !wasKnown) setWasKnown(true);
  return wasKnown ? children : <Loading what="Loading your permissions" />;
}
