/** Vault's response envelope: eight fields, and `mount_type` since 1.17. */
import type { AuthBlock, Json, Response, WrapInfo } from '../../../model/logical/request.ts';

export type Envelope = Json & { readonly request_id: string };

export type EnvelopeParts = {
  readonly requestId: string;
  readonly response: Response;
  readonly auth: AuthBlock | undefined;
  readonly leaseId: string;
  readonly leaseSeconds: number;
  readonly renewable: boolean;
  readonly warnings: readonly string[];
  readonly mountType: string;
};

/** The `auth` block of a login that waits for its second factor. */
const NO_TOKEN = {
  ...{ client_token: '', accessor: '', policies: null, metadata: null, lease_duration: 0, renewable: false },
  ...{ entity_id: '', token_type: 'default', orphan: false, num_uses: 0 },
} as const;

/** Builds the envelope, with its fields in Vault's order. */
export function envelope(parts: EnvelopeParts): Envelope {
  const { response } = parts;
  const { mfaRequirement } = response;
  const fields = {
    request_id: parts.requestId,
    lease_id: parts.leaseId,
    renewable: parts.renewable,
    lease_duration: parts.leaseSeconds,
    data: response.data ?? null,
    wrap_info: null,
    warnings: parts.warnings.length === 0 ? null : parts.warnings,
    auth: parts.auth ?? (mfaRequirement ? { ...NO_TOKEN, mfa_requirement: mfaRequirement } : null),
    mount_type: parts.mountType,
  };
  // The data first, so that a mount called `data` cannot hide the envelope's own fields.
  return response.topLevel ? { ...response.data, ...fields } : fields;
}

/** Builds the envelope that replaces a wrapped response. */
export function wrappedEnvelope(info: WrapInfo, warnings: readonly string[]): Envelope {
  return {
    request_id: '',
    lease_id: '',
    renewable: false,
    lease_duration: 0,
    data: null,
    wrap_info: info,
    warnings: warnings.length === 0 ? null : warnings,
    auth: null,
    mount_type: '',
  };
}
