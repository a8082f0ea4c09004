/** Lists the roles, keys or users of a mount. The names come from a LIST, or from the ACL rules of a token that may not list them. */
import type { ComponentProps, ReactNode } from 'react';
import { isDenied } from '../../api/denied.ts';
import { grantedNames, isPattern, patternText, usesOf, viewing } from '../../api/granted-names.ts';
import { useAcl } from '../../api/use-acl.ts';
import { NameList } from '../../components/name-list.tsx';
import { OpenByName } from '../../components/open-by-name.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { segmentInUrl } from '../../route-paths.ts';
import type { Collection } from './collections.ts';
import { checkPath } from './path.ts';

type Props = Omit<ComponentProps<typeof NameList>, 'to'> & {
  readonly of: Collection;
  /** The folder that was listed, with its slash. */
  readonly folder?: string;
};

export function CollectionList({ of, folder = '', ...shown }: Props): ReactNode {
  const acl = useAcl();
  const uses = [...of.uses, viewing(of.path)];
  const routeOf = (name: string): string | undefined => {
    if (of.isNested && name.endsWith('/')) return `${of.listRoute}/in/${segmentInUrl(name.slice(0, -1))}`;
    return usesOf(acl, uses, name).length > 0 ? of.route(name, acl) : undefined;
  };
  if (!isDenied(shown.list.error) || shown.list.names.length > 0)
    return <NameList {...shown} to={(name) => routeOf(folder + name)} />;
  // Ignore rules for the `status` endpoint of an LDAP library set, whose path looks like the name of a nested set.
  const granted = grantedNames(acl, uses, of.isNested).filter((name) => !name.endsWith('/status'));
  const patterns = granted.filter(isPattern).map(patternText);
  if (granted.length === 0) {
    return (
      <Empty title={`No ${of.one} is shared with you`}>
        An administrator can grant access with a policy.
      </Empty>
    );
  }
  return (
    <>
      <NameList
        {...shown}
        list={{ ...shown.list, error: undefined, names: granted.filter((name) => !isPattern(name)) }}
        empty={null}
        to={routeOf}
      />
      {patterns.length > 0 && (
        <OpenByName
          title={`Open a ${of.one} by its name`}
          label="Name"
          help={
            patterns.includes('*')
              ? 'Your policies do not include the list of names.'
              : `Your policies include names that match ${patterns.join(', ')}.`
          }
          check={checkPath}
          placeOf={async (name) => routeOf(name)}
        />
      )}
    </>
  );
}

/** The card of a collection. Its `create` button is in the head, or in the empty list. */
export function CollectionCard({
  title,
  create,
  purpose,
  ...listed
}: Omit<Props, 'empty'> & {
  readonly title?: string;
  readonly create: ReactNode;
  /** What the items are for, shown while there are none. */
  readonly purpose: ReactNode;
}) {
  const { label, list } = listed;
  return (
    <Card title={title ?? label} actions={(list.names.length > 0 || list.error !== undefined) && create}>
      <CollectionList
        {...listed}
        empty={
          <Empty title={`There are no ${label.toLowerCase()} yet`} action={create}>
            {purpose}
          </Empty>
        }
      />
    </Card>
  );
}
