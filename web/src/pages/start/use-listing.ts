import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { useEffect, useState } from 'react';
import { type ReadResult, useRead } from '../../api/use-read.ts';
import { useNamespace } from '../../session/use-store.ts';

const PAUSE_MS = 400;

/** The auth methods of the namespace that is being typed. The server is asked when the typing pauses. */
export function useListing(): Pick<ReadResult, 'answer' | 'error'> {
  const typed = useNamespace();
  const [namespace, setNamespace] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(setNamespace, PAUSE_MS, typed);
    return () => clearTimeout(timer);
  }, [typed]);
  const { answer, error } = useRead(sysInternalUiMounts, {}, { token: null, namespace });
  return namespace === typed ? { answer, error } : { answer: undefined, error: undefined };
}
