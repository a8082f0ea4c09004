/** The claims that scopes add for a user. */

import type { Env } from '../../../../../base/env.ts';
import { paceOf } from '../../../../../base/pace.ts';
import { Refusal } from '../../../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../../../base/step-meter.ts';
import type { Context } from '../../../../../model/logical/context.ts';
import type { Json } from '../../../../../model/logical/request.ts';
import type { TemplateIdentity } from '../../../../../model/policy/template.ts';
import { claimsOf } from '../claims.ts';
import { scopes } from './entries.ts';

export type ScopeClaims = {
  readonly claims: Json;
  /** The first claim that two of the scopes set, as `"name" in scopes "a", "b"`. */
  readonly conflict: string | undefined;
};

export async function scopeClaims(
  { tx, env, request }: Pick<Context, 'tx' | 'env' | 'request'>,
  names: Iterable<string>,
  identity: TemplateIdentity,
): Promise<ScopeClaims> {
  const pace = paceOf(env);
  const spend = stepMeter(request.charge);
  const owners = new Map<string, string>();
  const claims = new Map<string, unknown>();
  let conflict: string | undefined;
  for (const name of names) {
    const template = (await scopes.get(tx, name))?.template ?? '';
    for (const [claim, value] of Object.entries(rendered(env, name, template, identity, spend))) {
      if (owners.has(claim)) conflict ??= `"${claim}" in scopes "${owners.get(claim)}", "${name}"`;
      owners.set(claim, name);
      claims.set(claim, value);
    }
    await pace();
  }
  return { claims: Object.fromEntries(claims), conflict };
}

/**
 * Renders a scope's template. A directive between quotes can give valid JSON for the empty identity with which a write is
 * checked, but not for a real one. Terraform's documented example is such a template. As in Vault, the scope then adds no claims,
 * and the login continues.
 */
function rendered(
  env: Env,
  scope: string,
  template: string,
  identity: TemplateIdentity,
  spend: StepMeter,
): Json {
  try {
    return claimsOf(template, identity, env.clock.now(), spend);
  } catch (failure) {
    if (!(failure instanceof Refusal) || failure.status !== 400) throw failure;
    const text =
      'the template of an OIDC scope gave invalid JSON and adds no claims; remove quotes around directives';
    env.log.write('warn', text, { scope });
    return {};
  }
}
