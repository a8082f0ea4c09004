/** Moves wrapped data into a new token. */
import { sysWrappingRewrap } from '@holdfast/api/endpoints/sys-wrapping';
import { useDenial } from '../../api/use-denial-reason.ts';
import { WrappingLayout } from './layout.tsx';
import { TokenForm } from './token-form.tsx';
import { Wrapped } from './wrapped.tsx';

export default function Rewrap() {
  const whyNot = useDenial('sys/wrapping/rewrap', 'update');
  return (
    <WrappingLayout>
      <TokenForm
        title="Replace a wrapping token"
        endpoint={sysWrappingRewrap}
        submit="Rewrap"
        why={whyNot}
        help="This token is revoked. The new one holds the same data, and its TTL starts again."
      >
        {({ wrapInfo = {} }, reset) => <Wrapped info={wrapInfo} reset={reset} />}
      </TokenForm>
    </WrappingLayout>
  );
}
