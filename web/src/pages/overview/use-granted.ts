/** All that the session's token can use in the namespace that shows. */
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { useEffect, useMemo, useState } from 'react';
import { callPath, type Json } from '../../api/call.ts';
import { encodePath } from '../../api/endpoint-request.ts';
import { grantedNames, isPattern } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { ServerError } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { list } from '../../cluster/members.ts';
import { collectionsOf } from '../secrets/collections.ts';
import { parseMounts } from '../secrets/mounts.ts';
import { grantedItems } from './granted-items.ts';

/** Beyond these, a pattern stays one row that leads to the engine's list. */
const LISTS_MAX = 10;
const NAMES_MAX = 100;

export function useGranted(acl: Json) {
  const { answer, error, loading } = useRead(sysInternalUiMounts);
  const mounts = useMemo(() => parseMounts(answer?.data['secret']), [answer]);
  const [listed, setListed] = useState<ReadonlyMap<string, readonly string[]>>();
  useEffect(() => {
    if (loading) return;
    const abort = new AbortController();
    const lists = mounts
      .flatMap(collectionsOf)
      .filter(
        ({ path, uses, isNested }) =>
          reaches(acl, { path, can: 'list' }) && grantedNames(acl, uses, isNested).some(isPattern),
      )
      .slice(0, LISTS_MAX)
      .map(async ({ path }) => {
        const names = await allNames(path, abort.signal);
        return names === undefined ? [] : [[path, names] as const];
      });
    void Promise.all(lists).then((found) => abort.signal.aborted || setListed(new Map(found.flat())));
    return () => abort.abort();
  }, [acl, mounts, loading]);
  const items = useMemo(
    () => listed && mounts.flatMap((mount) => grantedItems(acl, mount, listed)),
    [acl, mounts, listed],
  );
  return { items, error };
}

/** Undefined when one short list does not tell. */
async function allNames(folder: string, signal: AbortSignal): Promise<readonly string[] | undefined> {
  const path = `${encodePath(folder)}?list=true&limit=${NAMES_MAX + 1}`;
  try {
    const { data } = await callPath({ method: 'GET', path, body: undefined, contentType: '' }, { signal });
    const names = list(data['keys']).map(String);
    return names.length > NAMES_MAX || names.some((name) => name.endsWith('/')) ? undefined : names;
  } catch (error) {
    return error instanceof ServerError && error.status === 404 ? [] : undefined;
  }
}
