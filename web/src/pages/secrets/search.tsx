/** Secrets by name, across folders and engines. */

import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { type FormEvent, useEffect, useState } from 'react';
import { Link, useSearchParams } from 'wouter';
import { isPattern } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { type Match, type SearchState, useSearch } from '../../api/use-search.ts';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { matcher, pageRange } from '../../components/filter.ts';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, Empty, ErrorNotice, PageHeader, Tag } from '../../components/page.tsx';
import { Pager } from '../../components/pager.tsx';
import { countedText } from '../../components/time.ts';
import { folderRoute, secretRoute } from '../../route-paths.ts';
import { grantedPaths, isFolder, kvPrefixes, mayOpenMatch } from './granted-paths.ts';
import { parseMounts } from './mounts.ts';
import { joinPath, leafOf, parentOf } from './path.ts';

export default function Search() {
  const [search, setSearch] = useSearchParams();
  const query = search.get('q') ?? '';
  const below = search.get('below') ?? '';
  const [typed, setTyped] = useState(query);
  useEffect(() => setTyped(query), [query]);
  const found = useWithGranted(useSearch(query.trim(), below), query, below);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    setSearch({ q: typed, ...(below !== '' && { below }) }, { replace: typed === query });
  };
  return (
    <>
      <PageHeader title="Find a secret" crumbs={[{ to: '/secrets', label: 'Secrets' }]}>
        Searches secret names in every folder that your token can list, and in your policies. It reads no
        values.
      </PageHeader>
      <Card title={below === '' ? 'In all key-value engines' : `Below ${below}`}>
        <form className="stack" onSubmit={submit}>
          <TextField
            label="Name"
            value={typed}
            onChange={setTyped}
            autoFocus
            help="Every word must occur in the path. Case is ignored."
          />
          <div className="form-actions">
            <Button type="submit" kind="primary">
              Search
            </Button>
            {below !== '' && <Button onClick={() => setSearch({ q: typed })}>Search everywhere</Button>}
            <span role="status" className="muted">
              {progressText(found)}
            </span>
          </div>
        </form>
      </Card>
      <ErrorNotice error={found.error} title="The search failed" />
      {found.matches.length > 0 && <Matches key={`${below} ${query}`} matches={found.matches} />}
      {found.state === 'done' && found.matches.length === 0 && (
        <Empty title="No matching secrets">
          Try fewer words. The search skips folders that your token cannot list.
        </Empty>
      )}
    </>
  );
}

/**
 * Adds the matching secrets that the token's rules name in folders that it cannot list. The server searches only folders that it
 * can list.
 */
function useWithGranted(found: SearchState, query: string, below: string): SearchState {
  const acl = useAcl();
  const { answer, error, loading } = useRead(
    sysInternalUiMounts,
    {},
    { when: acl['root'] !== true && query !== '' },
  );
  if (found.state !== 'done') return found;
  if (loading) return { ...found, state: 'searching' };
  if (error !== undefined) return { ...found, state: 'idle', error };
  const named = parseMounts(answer?.data['secret'])
    .filter(({ type }) => type === 'kv')
    .flatMap((mount) =>
      grantedPaths(acl, mount)
        .filter(({ path }) => !isFolder(path) && !isPattern(path))
        .filter(
          ({ path }) =>
            !reaches(acl, { path: kvPrefixes(mount).metadata + joinPath(parentOf(path), ''), can: 'list' }),
        )
        .map(({ path }) => ({ mount: mount.path, path })),
    )
    .filter(
      ({ mount, path }) =>
        (mount + path).startsWith(joinPath(below.replace(/\/$/, ''), '')) && matcher(query)(mount + path),
    );
  return { ...found, matches: [...found.matches, ...named] };
}

function progressText({ state, matches }: SearchState): string {
  const count = countedText(matches.length, 'secret');
  return {
    idle: '',
    searching: `Searching, ${count} so far`,
    done: `${count} found`,
    full: `The first ${count}. Add a word to narrow the search.`,
  }[state];
}

function Matches({ matches }: { readonly matches: readonly Match[] }) {
  const [page, setPage] = useState(1);
  const acl = useAcl();
  const range = pageRange(page, matches.length);
  return (
    <>
      <ItemTable label="Secrets found" items={matches.slice(range.start, range.end)}>
        {({ mount, path }) => ({
          key: mount + path,
          Secret: mayOpenMatch(acl, { mount, path }) ? (
            <Link href={secretRoute(mount, path)} className="wide-name">
              <strong>{leafOf(path)}</strong>
            </Link>
          ) : (
            <span className="wide-name">
              {leafOf(path)} <Tag>No access</Tag>
            </span>
          ),
          Folder: (
            <Link href={folderRoute(mount, parentOf(path))} className="wide-name">
              {mount}
              {parentOf(path)}
            </Link>
          ),
        })}
      </ItemTable>
      <Pager label="Secrets found" range={range} total={matches.length} onPage={setPage} />
    </>
  );
}
