/** The children of the current namespace. */

import { sysNamespaces } from '@holdfast/api/endpoints/sys-namespaces';
import { Link } from 'wouter';
import { creating } from '../../api/reach.ts';
import { ServerError } from '../../api/server-error.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { ItemLink } from '../../components/item-link.tsx';
import { Card, Empty, ErrorNotice, Loading, PageHeader, Table, Tag } from '../../components/page.tsx';
import { namespaceRoute } from '../../route-paths.ts';
import { inNamespace, namespaceLabel, parseNamespace } from '../../session/namespace.ts';
import { useNamespace } from '../../session/use-store.ts';
import type { ShownNamespace } from './shown.ts';

type Child = readonly [name: string, shown: ShownNamespace];

export default function Namespaces() {
  const current = useNamespace();
  const { data, error, loading } = useTypedRead<{
    readonly key_info?: Readonly<Record<string, ShownNamespace>>;
  }>(sysNamespaces, {}, { operation: 'list' });
  const children = Object.entries(data?.key_info ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  const failure = error instanceof ServerError && error.status === 404 ? undefined : error;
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
        {children.length > 0 && (
          <Filtered
            label="Namespaces"
            items={children}
            text={([name, shown]) => `${name} ${shown.id} ${metadataText(shown)}`}
          >
            {(shown) => <Rows page={shown} />}
          </Filtered>
        )}
      </Card>
    </>
  );
}

function Rows({ page }: { readonly page: readonly Child[] }) {
  return (
    <Table label="Namespaces" columns={['Name', 'ID', 'Custom metadata', 'Contents']}>
      {page.map(([name, shown]) => (
        <tr key={name}>
          <td>
            <ItemLink reads={`sys/namespaces/${name}`} href={namespaceRoute(name)} className="wide-name">
              {name}
            </ItemLink>
          </td>
          <td>
            <code>{shown.id}</code>
          </td>
          <td>
            <span className="wide-name">{metadataText(shown) || <span className="muted">–</span>}</span>
          </td>
          <td>
            {shown.locked ? (
              <Tag tone="warning">Locked</Tag>
            ) : (
              <Link href={inNamespace('/', parseNamespace(shown.path))} aria-label={`Open ${name}`}>
                Open
              </Link>
            )}
          </td>
        </tr>
      ))}
    </Table>
  );
}

function metadataText({ custom_metadata: metadata }: ShownNamespace): string {
  return Object.entries(metadata)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');
}
