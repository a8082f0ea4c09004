/** Shows the properties of a wrapping token without consuming it. */
import { sysWrappingLookup } from '@holdfast/api/endpoints/sys-wrapping';
import { number } from '../../cluster/json-fields.ts';
import { Button } from '../../components/button.tsx';
import { WrappingLayout } from './layout.tsx';
import { Result } from './result.tsx';
import { TokenForm } from './token-form.tsx';
import { WrappingFacts } from './wrapped.tsx';

export default function Lookup() {
  return (
    <WrappingLayout>
      <TokenForm
        title="Look up a wrapping token"
        endpoint={sysWrappingLookup}
        submit="Look up"
        help="A lookup does not consume the token, and does not show the data."
      >
        {({ data }, reset) => (
          <Result title="The token is valid and unused">
            <WrappingFacts info={data} ttl={number(data['creation_ttl'])} />
            <p className="help">
              If you expected another creation path, the token may have been substituted.
            </p>
            <div className="form-actions">
              <Button onClick={reset}>Look up another</Button>
            </div>
          </Result>
        )}
      </TokenForm>
    </WrappingLayout>
  );
}
