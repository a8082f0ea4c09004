/** ACL policies and password policies. */
import { paceOf } from '../../../base/pace.ts';
import { IMMUTABLE_POLICIES, policyName } from '../../../model/policy/names.ts';
import { putPolicy } from '../../../model/policy/policies.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';

export const POLICY_SECTIONS: readonly Section[] = [
  { entries: 'sys/policy/', convert: convertAcl },
  {
    entries: 'sys/password_policy/',
    path: (name) => `policies/password/${name}`,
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
  const stored = item.stored().ignore('Version', 'DataVersion', 'Modified', 'Templated');
  const [text, expiration, needsCas] = [
    stored.text('Raw'),
    stored.time('Expiration'),
    stored.flag('CASRequired'),
  ];
  const loosened = ['AllowWildcardsInIdentityTemplates', 'AllowSlashesInIdentityTemplates'].map((name) =>
    stored.flag(name),
  );
  if (expiration !== undefined && item.hasPassed(expiration)) return;
  if (expiration !== undefined || needsCas) {
    throw new Unconvertible(
      `Holdfast does not support the policy setting ${needsCas ? 'cas_required' : 'expiration'}; unset it on the source server`,
    );
  }
  if (loosened.includes(true))
    item.note(path, 'a template whose value has a slash or a wildcard grants nothing in Holdfast');
  for (const warning of await putPolicy(item.tx, item.name, text, paceOf(item.env))) item.note(path, warning);
}
