/** The namespace of the login page. It decides which auth methods are listed, and where the login is sent. */
import { useEffect, useState } from 'react';
import { useSearchParams } from 'wouter';
import { namespaceProblem } from '../../api/namespace-problem.ts';
import type { ReadResult } from '../../api/use-read.ts';
import { TextField } from '../../components/field.tsx';
import {
  chrootStore,
  namespaceLabel,
  namespaceOfQuery,
  namespaceStore,
  parseNamespace,
} from '../../session/namespace.ts';
import { useNamespace, useStore } from '../../session/use-store.ts';

const PROBLEM_TEXTS = {
  unknown: 'This cluster has no such namespace.',
  locked: 'This namespace is locked. Log in to its parent to unlock it.',
} as const;

type Props = {
  /** The auth methods of the namespace. */
  readonly listing: Pick<ReadResult, 'answer' | 'error'>;
  /** If set, the login is restricted to this namespace, and the field is read-only. */
  readonly fixed: string | undefined;
};

export function LoginNamespace({ listing, fixed }: Props) {
  useEffect(() => {
    if (fixed !== undefined) namespaceStore.set(fixed);
  }, [fixed]);
  const namespace = useNamespace();
  const [search, setSearch] = useSearchParams();
  const [typed, setTyped] = useState(namespace);
  const chroot = useStore(chrootStore);
  const problem = namespace + chroot === '' ? undefined : namespaceProblem(listing);
  const change = (text: string): void => {
    setTyped(text);
    namespaceStore.set(parseNamespace(text));
  };
  /** Writes the namespace to the URL. It runs on blur only, because browsers limit the rate of URL changes. */
  const saveToUrl = (): void => {
    if (namespace === namespaceOfQuery(location.search)) return;
    setSearch(search, { replace: true });
  };
  return (
    <TextField
      label="Namespace"
      optional={fixed === undefined}
      readOnly={fixed !== undefined}
      {...(fixed !== undefined && { help: 'Only users of this namespace can log in to the application.' })}
      value={parseNamespace(typed) === namespace ? typed : namespace}
      onChange={change}
      onBlur={saveToUrl}
      placeholder={namespaceLabel(chroot)}
      error={problem && PROBLEM_TEXTS[problem]}
    />
  );
}
