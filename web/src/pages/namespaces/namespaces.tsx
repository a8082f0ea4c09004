/** The children of the current namespace. */

import { sysNamespaces } from '@holdfast/api/endpoints/sys-namespaces';
import { Link } from 'wouter';
import { creating } from '../../api/reach.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemLink } from '../../components/item-link.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, Empty, ErrorNotice, Loading, PageHeader, Tag } from '../../components/page.tsx';
import { namespaceRoute } from '../../route-paths.ts';
import { inNamespace, namespaceLabel, parseNamespace } from '../../session/namespace.ts';
import { useNamespace } from '../../session/use-store.ts';
import type { ShownNamespace } from './shown.ts';

export default function Namespaces() {
  const current = useNamespace();
  const { data, error, loading } = useTypedRead<{
    readonly key_info?: Readonly<Record<string, ShownNamespace>>;
  }>(sysNamespaces, {}, { operation: 'list' });
  const children = Object.entries(data?.key_info ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  const failure = hasStatus(error, 404) ? undefined : error;
  return (
    <>
      <PageHeader
        title="Namespaces"
        actions={
          <ButtonLink to="/namespaces/create" kind="primary" needs={creating('sys/namespaces/')}>
            Create namespace
          </ButtonLink>
        }
      >
        Each namespace has its own secrets engines, auth methods, policies, tokens and identities.
      </PageHeader>
      <Card title={`Children of ${namespaceLabel(current)}`}>
        {loading && <Loading what="Loading the list" />}
        <ErrorNotice error={failure} title="The namespaces cannot be listed" />
        {!loading && failure === undefined && children.length === 0 && (
          <Empty title="There is no child namespace" />
        )}
        <ItemTable
          label="Namespaces"
          items={children}
          text={([name, shown]) => `${name} ${shown.id} ${metadataText(shown)}`}
        >
          {([name, shown]) => ({
            key: name,
            Name: (
              <ItemLink reads={`sys/namespaces/${name}`} href={namespaceRoute(name)} className="wide-name">
                {name}
              </ItemLink>
            ),
            ID: <code>{shown.id}</code>,
            'Custom metadata': (
              <span className="wide-name">{metadataText(shown) || <span className="muted">–</span>}</span>
            ),
            Contents: shown.locked ? (
              <Tag tone="warning">Locked</Tag>
            ) : (
              <Link href={inNamespace('/', parseNamespace(shown.path))} aria-label={`Open ${name}`}>
                Open
              </Link>
            ),
          })}
        </ItemTable>
      </Card>
    </>
  );
}

function metadataText({ custom_metadata: metadata }: ShownNamespace): string {
  return Object.entries(metadata)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');
}
