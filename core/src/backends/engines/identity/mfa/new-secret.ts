/** A new TOTP secret, and how it is shown to its user. */
import { toBase64 } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { uuid } from '../../../../base/ids.ts';
import type { MfaMethod } from '../../../../model/identity/mfa/methods.ts';
import type { MfaSecret } from '../../../../model/identity/mfa/secrets.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { toBase32 } from '../../totp/base32.ts';
import { keyUrl } from '../../totp/key-url.ts';
import { qrCode } from '../../totp/qr-code.ts';

export async function newSecret(
  env: Env,
  { issuer, periodSeconds, algorithm, digits, skew, keyBytes, qrPixels }: MfaMethod,
  entityId: string,
): Promise<{ readonly secret: MfaSecret; readonly data: Json }> {
  const bytes = env.entropy.bytes(keyBytes);
  const secret: MfaSecret = {
    ...{ id: uuid(env.entropy), secret: toBase64(bytes), creationTime: env.clock.now() },
    ...{ periodSeconds, algorithm, digits, skew },
  };
  const url = keyUrl({ ...secret, issuer, accountName: entityId }, toBase32(bytes));
  return { secret, data: { barcode: qrPixels === 0 ? '' : toBase64(await qrCode(env, url, qrPixels)), url } };
}
