/** The result of generating an MFA secret: the secret, or a notice that the entity has one already. */
import type { ApiResponse } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { Warnings } from '../../components/page.tsx';
import { TotpSecret } from '../../components/totp-secret.tsx';

export function Generated({ answer, onDone }: { readonly answer: ApiResponse; readonly onDone: () => void }) {
  return (
    <>
      <Warnings lines={answer.warnings} />
      {answer.data['url'] !== undefined && (
        <>
          <p role="status">Scan this code with the authenticator app. The server shows it only now.</p>
          <TotpSecret data={answer.data} />
        </>
      )}
      <div className="form-actions">
        <Button kind="primary" onClick={onDone}>
          Done
        </Button>
      </div>
    </>
  );
}
