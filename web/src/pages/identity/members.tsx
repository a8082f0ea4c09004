/** Entities and groups, and the users of auth methods that they stand for. */
import { ItemLink } from '../../components/item-link.tsx';
import '../../components/daily.css';
import { isDenied } from '../../api/denied.ts';
import { listing } from '../../api/reach.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Filtered } from '../../components/filtered.tsx';
import {
  Card,
  Empty,
  ErrorNotice,
  Loading,
  PageHeader,
  type Tab,
  Table,
  Tabs,
  useOpenTab,
} from '../../components/page.tsx';
import { createIdentityRoute, type IdentityKind, identityRoute, memberRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { type Alias, KINDS, type Kind, type Member } from './kinds.ts';
import { useMembers } from './use-members.ts';

const TABS: readonly Tab[] = [
  { to: identityRoute('entities'), label: 'Entities', needs: listing('identity/entity/id/') },
  { to: identityRoute('groups'), label: 'Groups', needs: listing('identity/group/id/') },
  { to: identityRoute('aliases'), label: 'Aliases' },
];

const COLUMNS: Readonly<Record<IdentityKind, readonly string[]>> = {
  entities: ['Name', 'Logs in as'],
  groups: ['Name', 'Entities', 'External group'],
};

export default function Identity() {
  const { tab } = useRouteParams();
  const part = useOpenTab(TABS);
  return (
    <>
      <PageHeader title="Identity" part={part}>
        People and machines keep one identity across all auth methods.
      </PageHeader>
      <Tabs label="Identity" tabs={TABS} />
      {tab === 'aliases' ? (
        <Aliases />
      ) : (
        <Listed key={tab} kind={tab === 'groups' ? KINDS.groups : KINDS.entities} />
      )}
    </>
  );
}

function Listed({ kind }: { readonly kind: Kind }) {
  const { members, loading, error } = useMembers(kind);
  const create = (
    <ButtonLink
      to={createIdentityRoute(kind.name)}
      kind="primary"
      needs={{ path: kind.request, change: true }}
    >
      Create {kind.one}
    </ButtonLink>
  );
  return (
    <Card title={kind.many} actions={members.length > 0 && create}>
      <ErrorNotice error={error} title="The list cannot be read" />
      {loading && <Loading what="Loading the list" />}
      {!loading && error === undefined && members.length === 0 && (
        <Empty title={`There are no ${kind.many.toLowerCase()} yet`} action={create}>
          {kind.text}
        </Empty>
      )}
      {members.length > 0 && (
        <Filtered label={kind.many} items={members} text={searchText}>
          {(shown) => (
            <Table label={kind.many} columns={COLUMNS[kind.name]}>
              {shown.map((member) => (
                <tr key={member.id}>
                  <td>
                    <ItemLink
                      reads={`${kind.request}/id/${member.id}`}
                      href={memberRoute(kind.name, member.id)}
                      className="wide-name"
                    >
                      <strong>{member.name}</strong>
                    </ItemLink>
                  </td>
                  {member.entities !== undefined && <td>{member.entities}</td>}
                  <td>{member.aliases.map(aliasText).join(', ') || <span className="muted">–</span>}</td>
                </tr>
              ))}
            </Table>
          )}
        </Filtered>
      )}
    </Card>
  );
}

function Aliases() {
  const entities = useMembers(KINDS.entities);
  const groups = useMembers(KINDS.groups);
  const rows = [KINDS.entities, KINDS.groups].flatMap((kind) =>
    (kind === KINDS.entities ? entities : groups).members.flatMap((member) =>
      member.aliases.map((alias) => ({ kind, member, alias })),
    ),
  );
  const loading = entities.loading || groups.loading;
  return (
    <Card title="Aliases">
      <p className="help">An alias maps a user or group of an auth method to an entity or a group.</p>
      <ErrorNotice
        error={
          isDenied(entities.error)
            ? groups.error
            : (entities.error ?? (isDenied(groups.error) ? undefined : groups.error))
        }
        title="The list cannot be read"
      />
      {loading && <Loading what="Loading the list" />}
      {!loading && rows.length === 0 && (
        <Empty title="There are no aliases yet">A user's first login creates one.</Empty>
      )}
      {rows.length > 0 && (
        <Filtered
          label="Aliases"
          items={rows}
          text={({ member, alias }) => `${aliasText(alias)} ${member.name}`}
        >
          {(shown) => (
            <Table label="Aliases" columns={['User or group', 'Auth method', 'Maps to']}>
              {shown.map(({ kind, member, alias }) => (
                <tr key={alias.id}>
                  <td>
                    <span className="wide-name">{alias.name}</span>
                  </td>
                  <td>{alias.mount}</td>
                  <td>
                    <ItemLink
                      reads={`${kind.request}/id/${member.id}`}
                      href={memberRoute(kind.name, member.id)}
                    >
                      {member.name}
                    </ItemLink>
                  </td>
                </tr>
              ))}
            </Table>
          )}
        </Filtered>
      )}
    </Card>
  );
}

function aliasText(alias: Alias): string {
  return `${alias.name} (${alias.mount})`;
}

function searchText(member: Member): string {
  return `${member.name} ${member.id} ${member.aliases.map(aliasText).join(' ')}`;
}
