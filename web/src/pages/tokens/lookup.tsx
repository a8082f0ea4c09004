/** Looks up a token by its value or by its accessor. */
import { tokenLookup, tokenLookupAccessor, tokenLookupSelf } from '@holdfast/api/endpoints/auth-token';
import { type FormEvent, useState } from 'react';
import { call } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { RadioCards, TextField, TokenField } from '../../components/field.tsx';
import { Card, ErrorNotice, Notice } from '../../components/page.tsx';
import { tokenText } from '../../components/pasted.ts';
import { useSending } from '../../components/use-sending.ts';
import { parseToken, type TokenFacts } from './facts.ts';
import { TokenTabs } from './tabs.tsx';
import { TokenCards } from './token-facts.tsx';

type By = 'self' | 'token' | 'accessor';

export default function LookUp() {
  const [by, setBy] = useState<By>('self');
  const [typed, setTyped] = useState('');
  const [found, setFound] = useState<TokenFacts>();
  const [revoked, setRevoked] = useState(false);
  const { busy, failure, send } = useSending();
  const why = by !== 'self' && typed === '' ? `Enter the ${by}.` : undefined;
  const runLookup = () =>
    send(async () => {
      setRevoked(false);
      try {
        setFound(parseToken((await lookUp(by, typed)).data));
      } catch (error) {
        setFound(undefined);
        throw error;
      }
    });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (why === undefined) void runLookup();
  };
  // Typing clears the result. Its buttons act on the old token, so it must not stay below a different one.
  const retype = (text: string): void => {
    setTyped(text);
    setFound(undefined);
    setRevoked(false);
  };
  const choose = (value: string): void => {
    setBy(value === 'token' ? 'token' : value === 'accessor' ? 'accessor' : 'self');
    retype('');
  };
  return (
    <TokenTabs>
      <Card title="Look up a token">
        <form className="stack" noValidate onSubmit={submit}>
          <RadioCards
            label="Which token"
            value={by}
            onChange={choose}
            options={[
              { value: 'self', label: 'Mine', text: 'The one you are logged in with.' },
              { value: 'token', label: 'A token', text: 'Enter the token itself.' },
              {
                value: 'accessor',
                label: 'An accessor',
                text: 'For example from an audit log.',
              },
            ]}
          />
          {by === 'token' && <TokenField label="Token" value={typed} onChange={retype} />}
          {by === 'accessor' && (
            <TextField label="Accessor" value={typed} onChange={(text) => retype(tokenText(text))} />
          )}
          <ErrorNotice error={failure} title="It cannot be looked up" />
          <div className="form-actions">
            <Button type="submit" kind="primary" busy={busy} why={why}>
              Look up
            </Button>
          </div>
        </form>
      </Card>
      {revoked && <Notice tone="success" live title="The token and all its child tokens are revoked." />}
      {found !== undefined && (
        <TokenCards
          key={found.accessor}
          token={found}
          onChange={() => void runLookup()}
          onRevoked={() => {
            setFound(undefined);
            setRevoked(true);
          }}
        />
      )}
    </TokenTabs>
  );
}

function lookUp(by: By, typed: string): ReturnType<typeof call> {
  switch (by) {
    case 'self':
      return call(tokenLookupSelf, 'read');
    case 'token':
      return call(tokenLookup, 'update', { token: typed });
    case 'accessor':
      return call(tokenLookupAccessor, 'update', { accessor: typed });
  }
}
