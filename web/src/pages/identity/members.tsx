/** Entities and groups, and the users of auth methods that they stand for. */
import { ItemLink } from '../../components/item-link.tsx';
import '../../components/daily.css';
import { isDenied } from '../../api/denied.ts';
import { listing } from '../../api/reach.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, Empty, ErrorNotice, Loading, type Tab, TabbedHeader } from '../../components/page.tsx';
import { createIdentityRoute, identityRoute, memberRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { type Alias, KINDS, type Kind, type Member } from './kinds.ts';
import { useMembers } from './use-members.ts';

const TABS: readonly Tab[] = [
  { to: identityRoute('entities'), label: 'Entities', needs: listing('identity/entity/id/') },
  { to: identityRoute('groups'), label: 'Groups', needs: listing('identity/group/id/') },
  { to: identityRoute('aliases'), label: 'Aliases' },
];

export default function Identity() {
  const { tab } = useRouteParams();
  return (
    <>
      <TabbedHeader title="Identity" tabs={TABS}>
        People and machines keep one identity across all auth methods.
      </TabbedHeader>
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
      <ItemTable label={kind.many} items={members} text={searchText}>
        {(member) => ({
          key: member.id,
          Name: (
            <ItemLink
              reads={`${kind.request}/id/${member.id}`}
              href={memberRoute(kind.name, member.id)}
              className="wide-name"
            >
              <strong>{member.name}</strong>
            </ItemLink>
          ),
          ...(kind.name === 'groups'
            ? { Entities: member.entities, 'External group': aliasesOf(member) }
            : { 'Logs in as': aliasesOf(member) }),
        })}
      </ItemTable>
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
      <ItemTable
        label="Aliases"
        items={rows}
        text={({ member, alias }) => `${aliasText(alias)} ${member.name}`}
      >
        {({ kind, member, alias }) => ({
          key: alias.id,
          'User or group': <span className="wide-name">{alias.name}</span>,
          'Auth method': alias.mount,
          'Maps to': (
            <ItemLink reads={`${kind.request}/id/${member.id}`} href={memberRoute(kind.name, member.id)}>
              {member.name}
            </ItemLink>
          ),
        })}
      </ItemTable>
    </Card>
  );
}

function aliasText(alias: Alias): string {
  return `${alias.name} (${alias.mount})`;
}

function aliasesOf({ aliases }: Member) {
  return aliases.map(aliasText).join(', ') || <span className="muted">–</span>;
}

function searchText(member: Member): string {
  return `${member.name} ${member.id} ${member.aliases.map(aliasText).join(' ')}`;
}
