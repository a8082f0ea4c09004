/** Wraps keys and values in a single-use token. */
import { sysWrappingWrap } from '@holdfast/api/endpoints/sys-wrapping';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { TextField } from '../../components/field.tsx';
import { Card } from '../../components/page.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { SecretForm } from '../secrets/secret-form.tsx';
import { isWrapTtl } from './command.ts';
import { WrappingLayout } from './layout.tsx';
import { Wrapped } from './wrapped.tsx';

export default function Wrap() {
  const [info, setInfo] = useState<Json>();
  return (
    <WrappingLayout>
      {info === undefined ? (
        <WrapForm onDone={setInfo} />
      ) : (
        <Wrapped info={info} reset={() => setInfo(undefined)} />
      )}
    </WrappingLayout>
  );
}

function WrapForm({ onDone }: { readonly onDone: (info: Json | undefined) => void }) {
  const whyNot = useDenial('sys/wrapping/wrap', 'update');
  const ttl = useDraft('ttl', '30m');
  const wrapTtl = ttl.value.trim();
  const wrong = isWrapTtl(wrapTtl) ? undefined : 'Enter a duration, such as 30m or 24h.';
  const wrap = async (document: Json): Promise<void> => {
    if (Object.keys(document).length === 0) throw new Error('Enter at least one key.');
    onDone(
      (await call(sysWrappingWrap, 'update', {}, { document: JSON.stringify(document), wrapTtl })).wrapInfo,
    );
  };
  return (
    <Card title="Wrap data">
      <SecretForm
        initial={{}}
        submit="Wrap"
        why={whyNot ?? (wrong && 'Correct the TTL first.')}
        cancel={null}
        act={wrap}
      >
        <TextField
          label="TTL"
          value={ttl.value}
          onChange={ttl.set}
          error={wrong}
          help="Data that is not unwrapped within this time is deleted."
        />
      </SecretForm>
    </Card>
  );
}
