/** One folder of a KV engine. */
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { kvV2Metadata } from '@holdfast/api/endpoints/kv-v2';
import { KeyRound } from 'lucide-react';
import { call } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { isPattern, patternText } from '../../api/granted-names.ts';
import { useAcl } from '../../api/use-acl.ts';
import { type Names, useNames } from '../../api/use-names.ts';
import { type ButtonKind, ButtonLink } from '../../components/button.tsx';
import { NameList } from '../../components/name-list.tsx';
import { OpenByName } from '../../components/open-by-name.tsx';
import { Card, Empty, ErrorNotice, Loading, PageHeader, Tag } from '../../components/page.tsx';
import { createSecretRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { kvCrumbs } from './crumbs.ts';
import {
  creatableFolder,
  destinationOf,
  grantedPaths,
  isFolder,
  kvPrefixes,
  kvRoute,
  literalPart,
  mayOpen,
  version1Rules,
} from './granted-paths.ts';
import { type Mount, mountTypeLabel } from './mounts.ts';
import { checkPath, joinPath, leafOf } from './path.ts';
import { SettingsLink } from './settings-link.tsx';
import { useMount } from './use-mount.ts';

const NAMES_PER_PAGE = 500;

export default function Folder() {
  const { mount: path, path: folder } = useRouteParams();
  const { mount, error } = useMount(path);
  return (
    <>
      <PageHeader
        title={folder === '' ? path : `${leafOf(folder)}/`}
        crumbs={folder === '' ? [{ to: '/secrets', label: 'Secrets' }] : kvCrumbs(path, folder)}
        tags={mount !== undefined && folder === '' && <Tag tone="info">{mountTypeLabel(mount)}</Tag>}
        actions={
          <>
            <ButtonLink to={searchRoute({ below: path + folder })}>Search subfolders</ButtonLink>
            {folder === '' && (
              <SettingsLink mount={path} config={mount?.version === 2 ? 'config' : undefined} />
            )}
            {mount !== undefined && <CreateLink mount={mount} folder={folder} kind="primary" />}
          </>
        }
      />
      <ErrorNotice error={error} title="This engine cannot be shown" />
      {mount === undefined && error === undefined && <Loading what="Loading the engine" />}
      {mount !== undefined && <Contents key={`${path} ${folder}`} mount={mount} folder={folder} />}
    </>
  );
}

type Props = { readonly mount: Mount; readonly folder: string };

export function Contents({ mount, folder }: Props) {
  const acl = useAcl();
  const prefix = joinPath(folder, '');
  const list = useNames(
    listEndpoint(mount),
    { path: prefix },
    { mount: mount.path, pageSize: NAMES_PER_PAGE },
  );
  if (isDenied(list.error) && list.names.length === 0)
    return <Unlisted mount={mount} folder={folder} list={list} />;
  return (
    <Card title="Contents">
      <NameList
        label="Contents"
        list={list}
        to={(name) => (mayOpen(acl, mount, prefix + name) ? kvRoute(mount, prefix + name) : undefined)}
        icon={KeyRound}
        elsewhere={(word) => (
          <ButtonLink to={searchRoute({ q: word, below: mount.path + folder })}>
            Search subfolders for “{word}”
          </ButtonLink>
        )}
        empty={
          <Empty
            title={folder === '' ? 'There are no secrets here yet' : 'This folder is empty'}
            action={<CreateLink mount={mount} folder={folder} kind="secondary" />}
          >
            A secret is a set of keys and values at a path. Folders are implicit: create app/db to get a
            folder app.
          </Empty>
        }
      />
    </Card>
  );
}

/** A folder that the token may not list shows what its rules name below it. */
function Unlisted({ mount, folder, list }: Props & { readonly list: Names }) {
  const acl = useAcl();
  const prefix = joinPath(folder, '');
  const granted = grantedPaths(acl, mount, prefix).map(({ path }) => path.slice(prefix.length));
  const names = [...new Set(granted.map(literalPart))].filter((name) => name !== '');
  const patterns = granted.filter(isPattern).map(patternText);
  const blank = patterns.find((pattern) => pattern.startsWith('+/'));
  const { data, metadata } = kvPrefixes(mount);
  const rules = version1Rules(acl, mount);
  const misplaced = rules.find(
    (rule) => rule.startsWith(prefix) || prefix.startsWith(rule.replace(/[+*].*/, '')),
  );
  const find = async (typed: string): Promise<string | undefined> => {
    const path = prefix + typed;
    const asFolder = isFolder(path) ? path : `${path}/`;
    const hasContents = await call(
      listEndpoint(mount),
      'list',
      { path: asFolder, limit: 1 },
      { mount: mount.path },
    ).then(
      () => true,
      () => false,
    );
    const found = hasContents ? asFolder : [path, asFolder].find((one) => mayOpen(acl, mount, one));
    return found && kvRoute(mount, hasContents ? found : destinationOf(acl, mount, found));
  };
  return (
    <Card title="Shared with you">
      {granted.length === 0 ? (
        <Empty
          title="Nothing here is shared with you"
          action={<ButtonLink to="/">Show your secrets</ButtonLink>}
        >
          {misplaced === undefined
            ? `An administrator can grant access with a policy for ${data}${prefix === '' ? 'FOLDER/' : prefix}*.`
            : `Your policy names ${mount.path}${misplaced}, as for KV version 1, but this engine is version 2. Ask an administrator to grant ${data}${misplaced} for the secrets, and ${metadata}${misplaced} to list them.`}
        </Empty>
      ) : (
        <p className="help">
          {names.length > 0
            ? 'Your policies name these paths. The folder may hold others.'
            : 'Your policies include secrets here, but not the list of their names.'}
        </p>
      )}
      <NameList
        label="Contents"
        list={{ ...list, error: undefined, names }}
        to={(name) => kvRoute(mount, prefix + name)}
        icon={KeyRound}
        empty={null}
      />
      {granted.length > 0 && (
        <OpenByName
          title={
            blank === undefined
              ? 'Open a folder or secret by its path'
              : `Enter the name that replaces + in ${mount.path}${prefix}${blank}, or a longer path`
          }
          label="Path"
          help={`Below ${mount.path}${prefix}${patterns.length > 0 ? `. Your policies include ${patterns.join(', ')}` : ''}${patterns.some((one) => one.includes('+')) ? ', where + is any one name' : ''}.`}
          check={(typed) => checkPath(typed.replace(/\/$/, ''))}
          placeOf={find}
        />
      )}
    </Card>
  );
}

function CreateLink({ mount, folder, kind }: Props & { readonly kind: ButtonKind }) {
  const own = creatableFolder(useAcl(), mount, joinPath(folder, ''));
  return (
    own !== undefined && (
      <ButtonLink to={createSecretRoute(mount.path, own)} kind={kind}>
        Create secret
      </ButtonLink>
    )
  );
}

function searchRoute(query: Readonly<Record<string, string>>): string {
  return `/secrets/search?${new URLSearchParams(query)}`;
}

function listEndpoint({ version }: Mount) {
  return version === 2 ? kvV2Metadata : kvV1Secret;
}
