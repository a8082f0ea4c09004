/**
 * Determines which MFA factors a login needs, and checks them. Both the single-request and the two-phase login use it. An
 * enforcement is a login enforcement: a rule that requires one of several MFA methods for certain logins.
 */

import type { MfaRequirement } from '@holdfast/api/mfa';
import { namespaceLabel } from '../../../../base/namespace.ts';
import { errorList, Refusal } from '../../../../base/refusal.ts';
import { enforcementsOfLogin, type LoginSubject } from '../../../../model/identity/mfa/enforcements.ts';
import { type MfaMethod, usableMethod } from '../../../../model/identity/mfa/methods.ts';
import { getSecret, type MfaSecret, type MfaSecrets } from '../../../../model/identity/mfa/secrets.ts';
import { holdsNamespace } from '../../../../model/mounts/builtin.ts';
import { inAncestors } from '../../../../model/namespaces/lineage.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { type Credentials, valuesFor } from './credentials.ts';
import { type Checked, checkPasscode, type MfaCall } from './passcode.ts';

/** An MFA method, with the entity's secret for it if there is one. */
export type Factor = { readonly method: MfaMethod; readonly secret: MfaSecret | undefined };

/** An enforcement that applies. A passcode of any factor satisfies it, so nothing satisfies one without factors. */
export type Constraint = { readonly id: string; readonly name: string; readonly factors: readonly Factor[] };

export type MfaInput = {
  readonly entityId: string;
  readonly credentials: Credentials;
  /** Secrets of a self-enrollment, which the entity does not have yet. */
  readonly offered?: MfaSecrets;
};

export type MfaResult =
  /** `enrolled` are the offered secrets whose passcodes were accepted. */
  | { readonly kind: 'passed'; readonly enrolled: MfaSecrets }
  /** The transaction has counted the attempt, and must be committed. */
  | { readonly kind: 'failed'; readonly reason: string };

const FILTERED =
  'a paths filter withholds a parent namespace from this cluster, so its login enforcements are unknown';

/**
 * Returns the enforcements of the login's namespace and its ancestors. Secrets are stored with the entity, whichever namespace
 * has the method.
 */
export async function constraintsOf(tx: ReadTx, subject: LoginSubject): Promise<readonly Constraint[]> {
  const constraints: Constraint[] = [];
  for (const namespaceTx of [...(await inAncestors(tx)), tx]) {
    if (namespaceTx !== tx && namespaceTx.namespace && !(await holdsNamespace(tx, namespaceTx.namespace)))
      throw new Refusal(403, FILTERED);
    // An ancestor's enforcement names that namespace's own entities and groups, so it must not match an entity here that has the
    // same ID.
    const requested = namespaceTx === tx ? subject : { ...subject, entityId: '' };
    for (const { id, name, methodIds } of await enforcementsOfLogin(namespaceTx, requested)) {
      const factors: Factor[] = [];
      for (const methodId of methodIds) {
        const method = await usableMethod(namespaceTx, methodId);
        if (method === undefined) continue;
        const secret = subject.entityId === '' ? undefined : await getSecret(tx, subject.entityId, methodId);
        factors.push({ method, secret });
      }
      // The response keys constraints by name, so a duplicate name gets its namespace as a prefix.
      const isTaken = constraints.some((other) => other.name === name);
      constraints.push({
        id,
        name: isTaken ? `${namespaceLabel(namespaceTx.namespace)}/${name}` : name,
        factors,
      });
    }
  }
  return constraints;
}

/**
 * Whether the user may self-enroll. Never if an existing secret satisfies the same enforcement: a stolen password alone would
 * bypass that secret.
 */
export function mayEnroll(constraints: readonly Constraint[], { id, selfEnrollment }: MfaMethod): boolean {
  const served = constraints.filter(({ factors }) => factors.some(({ method }) => method.id === id));
  return (
    selfEnrollment &&
    served.length > 0 &&
    served.every(({ factors }) => factors.every(({ secret }) => secret === undefined))
  );
}

/** Builds the `mfa_requirement` of a login response. */
export function requirementOf(requestId: string, constraints: readonly Constraint[]): MfaRequirement {
  const choiceOf = ({ method }: Factor) => ({
    type: 'totp',
    id: method.id,
    uses_passcode: true,
    ...(method.name !== '' && { name: method.name }),
    ...(mayEnroll(constraints, method) && { self_enrollment_enabled: true }),
  });
  return {
    mfa_request_id: requestId,
    mfa_constraints: Object.fromEntries(
      constraints.map(({ name, factors }) => [name, { any: factors.map(choiceOf) }]),
    ),
  };
}

/**
 * Checks the passcodes against the constraints. Each method is checked once, so one passcode serves every enforcement that has
 * it. Only a successful login consumes passcodes.
 */
export async function satisfy(
  call: MfaCall,
  constraints: readonly Constraint[],
  input: MfaInput,
): Promise<MfaResult> {
  const checks = new Map<string, Checked>();
  const enrolled: Record<string, MfaSecret> = {};
  const check = async ({ method, secret }: Factor): Promise<Checked> => {
    const offered = mayEnroll(constraints, method) ? input.offered?.[method.id] : undefined;
    const checked =
      checks.get(method.id) ?? (await checkFactor(call, { method, secret: secret ?? offered }, input));
    checks.set(method.id, checked);
    if (checked.kind === 'valid' && offered !== undefined) enrolled[method.id] = offered;
    return checked;
  };
  for (const constraint of constraints) {
    const reason = await whyUnsatisfied(constraint, input.credentials, check);
    if (reason !== undefined)
      return { kind: 'failed', reason: `failed to satisfy enforcement ${constraint.name}. error: ${reason}` };
  }
  for (const checked of checks.values()) if (checked.kind === 'valid') checked.spend();
  return { kind: 'passed', enrolled };
}

/** Returns Vault's message for an unsatisfied constraint, or undefined. */
async function whyUnsatisfied(
  { factors }: Constraint,
  credentials: Credentials,
  check: (factor: Factor) => Promise<Checked>,
): Promise<string | undefined> {
  if (factors.length === 0) return 'none of its MFA methods exists';
  const given = factors.filter(({ method }) => valuesFor(credentials, method) !== undefined);
  if (given.length === 0) {
    const missing = factors.map(
      ({ method: { id, name } }) =>
        `failed to find MFA credentials associated with an MFA method ID ${id}, method name ${name}`,
    );
    return `failed to sanitize MFA creds, ${errorList(missing)}`;
  }
  const reasons: string[] = [];
  for (const factor of given) {
    const checked = await check(factor);
    if (checked.kind === 'valid') return undefined;
    reasons.push(checked.reason);
  }
  const ids = factors.map(({ method }) => method.id).join(' ');
  return errorList([...reasons, `login MFA validation failed for methodID: [${ids}]`]);
}

async function checkFactor(call: MfaCall, { method, secret }: Factor, input: MfaInput): Promise<Checked> {
  const refused = (reason: string): Checked => ({ kind: 'refused', reason });
  const [passcode, second] = (valuesFor(input.credentials, method) ?? []).filter((value) => value !== '');
  if (passcode === undefined) return refused('MFA credentials not supplied');
  if (second !== undefined)
    return refused('failed to parse MFA factor, found multiple passcodes for the same MFA method');
  if (secret === undefined) {
    return refused(
      `MFA secret for method ID "${method.id}" not present in entity "${input.entityId}" or cached MFA auth response`,
    );
  }
  return checkPasscode(call, method, secret, passcode.replace(/^passcode=/, ''));
}
