/** All tokens, by their accessors. */
import '../../components/daily.css';
import { tokenAccessors, tokenLookupAccessor } from '@holdfast/api/endpoints/auth-token';
import { Link } from 'wouter';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { NamePages } from '../../components/name-list.tsx';
import { Card, Empty, Table, Tag } from '../../components/page.tsx';
import { durationText } from '../../components/time.ts';
import { accessorRoute } from '../../route-paths.ts';
import { parseToken } from './facts.ts';
import { TokenTabs } from './tabs.tsx';

const ACCESSORS_PER_PAGE = 500;

export default function Tokens() {
  const list = useNames(tokenAccessors, {}, { pageSize: ACCESSORS_PER_PAGE });
  return (
    <TokenTabs>
      <Card title="Accessors">
        <p className="help">
          With an accessor you can see, renew and revoke its token, but not use it. Batch tokens have none.
        </p>
        <NamePages label="Accessors" list={list} empty={<Empty title="There is no token" />}>
          {(accessors) => (
            <Table label="Tokens by accessor" columns={['Accessor', 'Name', 'Policies', 'Time left']}>
              {accessors.map((accessor) => (
                <TokenRow key={accessor} accessor={accessor} />
              ))}
            </Table>
          )}
        </NamePages>
      </Card>
    </TokenTabs>
  );
}

function TokenRow({ accessor }: { readonly accessor: string }) {
  const { answer, loading } = useRead(tokenLookupAccessor, { accessor }, { operation: 'update' });
  const token = answer === undefined ? undefined : parseToken(answer.data);
  return (
    <tr>
      <td>
        <Link href={accessorRoute(accessor)}>
          <code>{accessor}</code>
        </Link>
      </td>
      <td>{token?.displayName ?? <span className="muted">{loading ? '…' : 'unknown'}</span>}</td>
      <td>
        <span className="row-actions">
          {token?.policies.map((name) => (
            <Tag key={name}>{name}</Tag>
          ))}
        </span>
      </td>
      <td>{token === undefined ? '' : token.ttl > 0 ? durationText(token.ttl) : 'Never expires'}</td>
    </tr>
  );
}
