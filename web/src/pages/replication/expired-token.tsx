/** Warns that an activation token has expired. Clocks differ, so it can still be submitted. */
import { readActivationToken } from '../../cluster/activation-token.ts';
import { Notice } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';

export function ExpiredToken({ token }: { readonly token: string }) {
  const now = useNow();
  const expires = readActivationToken(token)?.expires;
  if (expires === undefined || expires > now) return null;
  return (
    <Notice tone="warning" live title="According to this browser's clock, the activation token has expired.">
      <p>Generate another one on the primary: Secondaries, Add.</p>
    </Notice>
  );
}
