/** A token as a lookup shows it, and what can be done with it by its accessor. */
import '../../components/daily.css';
import { tokenRenewAccessor, tokenRevokeAccessor } from '@holdfast/api/endpoints/auth-token';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, type Row, Rows, Tag } from '../../components/page.tsx';
import { durationText, numberText, utcText } from '../../components/time.ts';
import { policyRoute } from '../../route-paths.ts';
import { LeaseActions } from '../leases/lease-actions.tsx';
import type { TokenFacts } from './facts.ts';

type Props = {
  readonly token: TokenFacts;
  readonly onChange: () => void;
  readonly onRevoked: () => void;
};

export function TokenCards(props: Props) {
  const { token } = props;
  return (
    <>
      <Card title="Token" actions={<Tag tone="info">{token.type}</Tag>}>
        <Rows rows={rowsOf(token)} />
      </Card>
      {token.accessor !== '' && <Actions {...props} />}
    </>
  );
}

function rowsOf(token: TokenFacts): readonly Row[] {
  const metadata = Object.entries(token.metadata).map(([key, value]) => `${key}=${value}`);
  return [
    { term: 'Display name', value: token.displayName },
    { term: 'Accessor', value: token.accessor && <code>{token.accessor}</code> },
    {
      term: 'Policies',
      value: (
        <span className="row-actions">
          {token.policies.map((name) => (
            <Link key={name} href={policyRoute(name)}>
              {name}
            </Link>
          ))}
        </span>
      ),
    },
    { term: 'Time left', value: token.ttl > 0 ? durationText(token.ttl) : 'Never expires' },
    { term: 'Expires', value: utcText(token.expires) },
    { term: 'Created', value: utcText(token.created) },
    { term: 'Renewable', value: token.renewable ? 'Yes' : 'No' },
    { term: 'Uses left', value: token.uses > 0 ? numberText(token.uses) : 'Unlimited' },
    { term: 'Creation path', value: token.path && <code>{token.path}</code> },
    { term: 'Role', value: token.role },
    { term: 'Orphan token', value: token.orphan ? 'Yes' : 'No' },
    { term: 'Metadata', value: metadata.join(', ') },
  ];
}

const RENEW = 'auth/token/renew-accessor';
const REVOKE = 'auth/token/revoke-accessor';

function Actions({ token, onChange, onRevoked }: Props) {
  const whyNot = useDenialReason([RENEW, REVOKE]);
  const { accessor } = token;
  return (
    <LeaseActions
      what="token"
      isRenewable={token.renewable}
      why={whyNot(RENEW, 'update')}
      renew={(asked) => call(tokenRenewAccessor, 'update', { accessor, ...asked })}
      onRenewed={onChange}
    >
      <ActionRow title="Revoke" text="Revokes it immediately, with all its child tokens and their leases.">
        <ActionButton
          label="Revoke token"
          danger
          why={whyNot(REVOKE, 'update')}
          title="Revoke the token?"
          confirm="Revoke"
          typed={accessor.slice(0, 6)}
          act={() => call(tokenRevokeAccessor, 'update', { accessor }).then(onRevoked)}
        >
          <p>
            The token of <strong>{token.displayName}</strong> with accessor <code>{accessor}</code> is revoked
            immediately.
          </p>
        </ActionButton>
      </ActionRow>
    </LeaseActions>
  );
}
