/** `auth.mfa_requirement` of a login that needs a second factor, for core, CLI and web. */

export type MfaChoice = {
  readonly type: string;
  readonly id: string;
  readonly uses_passcode: boolean;
  readonly name?: string;
  /** The user has no secret, and may get one from identity/mfa/method/totp/self-enroll. */
  readonly self_enrollment_enabled?: boolean;
};

export type MfaRequirement = {
  readonly mfa_request_id: string;
  /** The constraints, by the name of the MFA enforcement. Each is satisfied by any one of its methods. */
  readonly mfa_constraints: Readonly<Record<string, { readonly any: readonly MfaChoice[] }>>;
};
