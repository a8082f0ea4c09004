/** A token as a lookup shows it, and what can be done with it by its accessor. */
import '../../components/daily.css';
import { tokenRenewAccessor, tokenRevokeAccessor } from '@holdfast/api/endpoints/auth-token';
import { useState } from 'react';
import { Link } from 'wouter';
import { type ApiResponse, call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, Notice, type Row, Rows, Tag, Warnings } from '../../components/page.tsx';
import { durationText, numberText, utcText } from '../../components/time.ts';
import { policyRoute } from '../../route-paths.ts';
import type { TokenFacts } from './facts.ts';

export function TokenCards({
  token,
  onChange,
  onRevoked,
}: {
  readonly token: TokenFacts;
  readonly onChange: () => void;
  readonly onRevoked: () => void;
}) {
  return (
    <>
      <Card title="Token" actions={<Tag tone="info">{token.type}</Tag>}>
        <Rows rows={rowsOf(token)} />
      </Card>
      {token.accessor !== '' && <Actions token={token} onChange={onChange} onRevoked={onRevoked} />}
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

function Actions({
  token,
  onChange,
  onRevoked,
}: {
  readonly token: TokenFacts;
  readonly onChange: () => void;
  readonly onRevoked: () => void;
}) {
  const whyNot = useDenialReason([RENEW, REVOKE]);
  const [increment, setIncrement] = useState('');
  const [renewed, setRenewed] = useState<ApiResponse>();
  const { accessor } = token;
  const typed = accessor.slice(0, 6);
  return (
    <Card title="Token actions">
      {renewed !== undefined && <Notice tone="success" live title="Renewed" />}
      <Warnings lines={renewed?.warnings ?? []} />
      <div className="actions-list">
        <ActionRow title="Renew" text="Extends its TTL, up to the maximum.">
          <ActionButton
            label="Renew token"
            why={token.renewable ? whyNot(RENEW, 'update') : 'This token is not renewable.'}
            title="Renew the token?"
            confirm="Renew"
            act={async () => {
              const asked = increment.trim() === '' ? {} : { increment: increment.trim() };
              setRenewed(await call(tokenRenewAccessor, 'update', { accessor, ...asked }));
              onChange();
            }}
          >
            <TextField
              label="Increment"
              optional
              value={increment}
              onChange={setIncrement}
              help="From now, for example 8h. The default is its original TTL."
            />
          </ActionButton>
        </ActionRow>
        <ActionRow title="Revoke" text="Revokes it immediately, with all its child tokens and their leases.">
          <ActionButton
            label="Revoke token"
            danger
            why={whyNot(REVOKE, 'update')}
            title="Revoke the token?"
            confirm="Revoke"
            typed={typed}
            act={async () => {
              await call(tokenRevokeAccessor, 'update', { accessor });
              onRevoked();
            }}
          >
            <p>
              The token of <strong>{token.displayName}</strong> with accessor <code>{accessor}</code> is
              revoked immediately.
            </p>
          </ActionButton>
        </ActionRow>
      </div>
    </Card>
  );
}
