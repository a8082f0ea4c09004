/**
 * The errors of OAuth 2.0 and OpenID Connect, with Vault's descriptions. They are responses, not Refusals: they have their own
 * body and headers, and the transaction commits, so a failed exchange still spends its code.
 */
import type { Response } from '../../../../../model/logical/request.ts';

export const NOT_ASSIGNED = 'identity entity not authorized by client assignment';
export const NOT_ALLOWED = 'client is not authorized to use the provider';
export const NO_PROVIDER = 'provider not found';

export class OAuthError extends Error {
  override readonly name = 'OAuthError';
  readonly code: string;

  /** `description` holds nothing of the request. */
  constructor(code: string, description: string) {
    super(description);
    this.code = code;
  }

  get body(): { readonly error: string; readonly error_description: string } {
    return { error: this.code, error_description: this.message };
  }
}

export function invalidRequest(description: string): OAuthError {
  return new OAuthError('invalid_request', description);
}

/** The value of a parameter that must not be missing or empty. */
export function required(name: string, value: string | undefined): string {
  if (!value) throw invalidRequest(`${name} parameter is required`);
  return value;
}

/** Returns the response of `work`, or the one that `toResponse` builds from its OAuthError. */
export async function orOAuthError(
  work: Promise<Response>,
  toResponse: (error: OAuthError) => Response,
): Promise<Response> {
  try {
    return await work;
  } catch (failure) {
    if (failure instanceof OAuthError) return toResponse(failure);
    throw failure;
  }
}
