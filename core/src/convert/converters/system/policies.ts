/**
 * Converts ACL policies and password policies from Vault or OpenBao (the source). An ACL policy that cannot be converted is
 * stored as closed, and then grants nothing. `mustBeTaken` fails if a stored field is set and was never read.
 */
import { vaultSemantics } from '@holdfast/api/policy-semantics';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { policyDifferences, policyOutline } from '../../../model/policy/differences.ts';
import { IMMUTABLE_POLICIES, policyName } from '../../../model/policy/names.ts';
import { type PolicySettings, putPolicy } from '../../../model/policy/policies.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';

export const POLICY_SECTIONS: readonly Section[] = [
  { entries: 'sys/policy/', convert: convertAcl },
  {
    entries: 'sys/password_policy/',
    path: 'policies/password/',
    async convert(item) {
      await item.write(`policies/password/${item.name}`, item.stored().rest());
    },
  },
];

async function convertAcl(item: Item): Promise<void> {
  const { name } = item;
  const path = `policies/acl/${name}`;
  // Each server writes its own text for these.
  if (IMMUTABLE_POLICIES.has(name)) return;
  if (name !== policyName(name))
    return item.note(
      path,
      'not restored: the source never applies a policy whose stored name is not in lower case',
    );
  if (item.isExcluded(path)) {
    const effect =
      name === 'default' ? "Holdfast's default policy applies instead" : 'tokens keep their other policies';
    return item.note(path, `its deny rules and parameter constraints no longer apply; ${effect}`);
  }
  await item.part(path, () => writeAcl(item, path));
}

async function writeAcl(item: Item, path: string): Promise<void> {
  const { tx, name, useFeature } = item;
  const stored = item.stored().ignore('Version', 'Templated');
  const [text, expireTime] = [stored.text('Raw'), stored.time('Expiration')];
  const settings = {
    semantics: await semanticsOf(item),
    allowsSlashes: stored.flag('AllowSlashesInIdentityTemplates') || item.product === 'vault' || undefined,
    allowsWildcards: stored.flag('AllowWildcardsInIdentityTemplates') || undefined,
    needsCas: stored.flag('CASRequired') || undefined,
    expiration: timeText(stored, 'Expiration'),
    version: stored.has('DataVersion') ? stored.number('DataVersion') : 1,
    modified: timeText(stored, 'Modified'),
  };
  // The built-in policy would take the place of an expired `default`.
  if (expireTime !== undefined && name !== 'default' && item.hasPassed(expireTime)) return;
  const write = { pace: paceOf(item.env), settings, useFeature };
  try {
    stored.mustBeTaken();
    const warnings = await putPolicy(tx, name, text, write);
    const outline = await runPaced(policyOutline(text), write.pace);
    for (const note of [...warnings, ...policyDifferences(outline, settings.semantics)])
      item.note(path, note);
  } catch (error) {
    if (!(error instanceof Refusal || error instanceof Unconvertible)) throw error;
    stored.ignore(...stored.names());
    await putPolicy(tx, name, text, { ...write, settings: { ...settings, isClosed: true } });
    item.close(path, error.message);
  }
}

/** Determines whose path matching rules the policies were written for. Vault records each version that it has run, since 1.9. */
async function semanticsOf({ product, rootSource }: Item): Promise<NonNullable<PolicySettings['semantics']>> {
  if (product === 'openbao') return product;
  const versions = await rootSource.list('core/versions/');
  return versions.map(vaultSemantics).includes('vault') ? 'vault' : 'vault-legacy';
}

function timeText(stored: Stored, name: string): string | undefined {
  return stored.time(name) === undefined ? undefined : stored.text(name);
}
