/** Parses the passcodes of a request, from the X-Vault-MFA header or from `mfa_payload`. No error message contains a passcode. */
import { lowerUuid } from '../../../../base/ids.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { MfaMethod } from '../../../../model/identity/mfa/methods.ts';
import type { Json } from '../../../../model/logical/request.ts';

/** Passcodes, by the ID or the name of a method. */
export type Credentials = ReadonlyMap<string, readonly string[]>;

/** Returns the passcodes given for a method, under its ID or else its name. */
export function valuesFor(credentials: Credentials, { id, name }: MfaMethod): readonly string[] | undefined {
  return credentials.get(id) ?? (name === '' ? undefined : credentials.get(name));
}

/** Each value is `method[:passcode]`. A proxy may have joined several with commas. */
export function credentialsOfHeader(values: readonly string[]): Credentials {
  const credentials = new Map<string, string[]>();
  for (const item of values.flatMap((value) => value.split(','))) {
    const colon = item.lastIndexOf(':');
    const method = lowerUuid((colon < 0 ? item : item.slice(0, colon)).trim());
    if (method === '') throw malformedHeader('missing method name or ID');
    if (colon === item.length - 1) throw malformedHeader('missing method value');
    const passcodes = credentials.getOrInsert(method, []);
    if (colon >= 0) passcodes.push(item.slice(colon + 1).trim());
  }
  return credentials;
}

export function credentialsOfPayload(payload: Json): Credentials {
  return new Map(
    Object.entries(payload).map(([method, given]) => {
      const values: unknown = given ?? [];
      if (!Array.isArray(values) || !values.every((value) => typeof value === 'string'))
        throw badRequest('invalid mfa payload');
      return [lowerUuid(method), values];
    }),
  );
}

function malformedHeader(what: string): Error {
  return badRequest(`failed to parse X-Vault-MFA header: invalid data in header "X-Vault-MFA"; ${what}`);
}
