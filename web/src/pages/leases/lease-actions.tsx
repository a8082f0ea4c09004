/** The card that renews a lease or a token. */
import { type ReactNode, useState } from 'react';
import type { ApiResponse, Json } from '../../api/call.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, Notice, Warnings } from '../../components/page.tsx';

const TEXTS = {
  lease: {
    title: 'Lease actions',
    text: 'Extends the lease, up to its maximum TTL. Renew tokens under Tokens.',
  },
  token: { title: 'Token actions', text: 'Extends its TTL, up to the maximum.' },
};

export function LeaseActions({
  what,
  isRenewable,
  why,
  renew,
  onRenewed,
  children,
}: {
  readonly what: keyof typeof TEXTS;
  readonly isRenewable: boolean;
  readonly why: string | undefined;
  /** Sends the renewal, with the increment if one was typed. */
  readonly renew: (asked: Json) => Promise<ApiResponse>;
  readonly onRenewed: () => void;
  /** Further action rows. */
  readonly children: ReactNode;
}) {
  const [typed, setTyped] = useState('');
  const [renewed, setRenewed] = useState<ApiResponse>();
  const act = async (): Promise<void> => {
    setRenewed(await renew(typed.trim() === '' ? {} : { increment: typed.trim() }));
    onRenewed();
  };
  return (
    <Card title={TEXTS[what].title}>
      {renewed !== undefined && <Notice tone="success" live title="Renewed" />}
      <Warnings lines={renewed?.warnings ?? []} />
      <div className="actions-list">
        <ActionRow title="Renew" text={TEXTS[what].text}>
          <ActionButton
            label={`Renew ${what}`}
            why={isRenewable ? why : `This ${what} is not renewable.`}
            title={`Renew the ${what}?`}
            confirm="Renew"
            act={act}
          >
            <TextField
              label="Increment"
              optional
              value={typed}
              onChange={setTyped}
              help="From now, for example 8h. The default is its original TTL."
            />
          </ActionButton>
        </ActionRow>
        {children}
      </div>
    </Card>
  );
}
