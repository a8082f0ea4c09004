import { useState } from 'react';
import { Link } from 'wouter';
import { TokenField } from '../../components/field.tsx';
import { secretsStore } from '../../session/secrets.ts';

/** The state of the token field. It starts with the token that was generated in this browser, if any. */
export function useOperationToken(): readonly [string, (value: string) => void] {
  return useState(() => secretsStore.get()['operation-token'] ?? '');
}

/** Why a button that needs `token` is disabled. */
export function whyNoToken(token: string): string | undefined {
  return token === '' ? 'A DR operation token is required.' : undefined;
}

export function OperationTokenField({
  value,
  onChange,
}: {
  readonly value: string;
  readonly onChange: (value: string) => void;
}) {
  return (
    <TokenField
      label="DR Operation Token"
      value={value}
      onChange={onChange}
      help={
        <>
          Key holders generate it under <Link href="/dr-secondary/operation-token">Operation Token</Link>. A
          batch token created on the primary for this purpose also works.
        </>
      }
    />
  );
}
