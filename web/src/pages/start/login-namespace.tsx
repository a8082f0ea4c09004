/** The namespace of the login page. It decides which auth methods are listed, and where the login is sent. */
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import { namespaceTrouble } from '../../api/namespace-trouble.ts';
import type { Reading } from '../../api/use-read.ts';
import { TextField } from '../../components/field.tsx';
import { namespaceOfQuery, namespaceStore, parseNamespace } from '../../session/namespace.ts';
import { useNamespace } from '../../session/use-store.ts';

const TROUBLE = {
  unknown: 'This cluster has no such namespace.',
  locked: 'This namespace is locked. Log in to its parent to unlock it.',
} as const;

/** @param listing the auth methods of the namespace. */
export function LoginNamespace({ listing }: { readonly listing: Pick<Reading, 'answer' | 'error'> }) {
  const namespace = useNamespace();
  const [search, setSearch] = useSearchParams();
  const [typed, setTyped] = useState(namespace);
  const trouble = namespace === '' ? undefined : namespaceTrouble(listing);
  const change = (text: string): void => {
    setTyped(text);
    namespaceStore.set(parseNamespace(text));
  };
  /** Browsers allow few changes of the address in a time. */
  const note = (): void => {
    if (namespace === namespaceOfQuery(location.search)) return;
    setSearch(search, { replace: true });
  };
  return (
    <TextField
      label="Namespace"
      optional
      value={parseNamespace(typed) === namespace ? typed : namespace}
      onChange={change}
      onBlur={note}
      placeholder="root"
      error={trouble && TROUBLE[trouble]}
    />
  );
}
