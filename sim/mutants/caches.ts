/** Each cache and each shortcut of the request path, made wrong. */
import type { Mutant } from '../src/mutants/mutant.ts';

export const CACHE_MUTANTS: readonly Mutant[] = [
  {
    name: 'parsed-outlives-its-bytes',
    file: 'storage/barrier/entry-cache.ts',
    find: 'if (writing.events === EVENTS_OF_ONE_COMMIT) this.set(key, value, undefined, indexOf?.(result));',
    replace: `if (writing.events === EVENTS_OF_ONE_COMMIT) this.set(key, value, undefined, indexOf?.(result));
        if (!key.includes('/core/')) Object.assign(this.get(key) ?? {}, { parse: writing.wanted.parse, parsed: writing.wanted.parsed });`,
    also: [
      {
        file: 'storage/barrier/entry-cache.ts',
        find: 'wanted: this.get(key) !== undefined',
        replace: 'wanted: this.get(key)',
      },
    ],
    breaks: 'an overwritten entry keeps the cached document of its old value',
    profile: 'tenants',
  },
  {
    name: 'cached-before-the-commit',
    file: 'storage/barrier/entry-cache.ts',
    find: 'const result = await commit();',
    replace:
      'for (const { key, value } of begun) this.set(key, value);\n      const result = await commit();',
    breaks: 'reads see a value whose commit failed or is still in progress',
    profile: 'contention',
  },
  {
    name: 'rules-kept-by-name',
    file: 'model/policy/compiled-policy.ts',
    find: ' + source.text;',
    replace: ';',
    breaks: 'a changed policy keeps its compiled rules',
    profile: 'tenants',
  },
  {
    name: 'policy-of-the-same-length',
    file: 'model/policy/compiled-policy.ts',
    find: 'JSON.stringify(settings) + source.text',
    replace: 'String(source.text.length >> 6)',
    breaks: 'a policy gets the cached rules of another one',
    profile: 'tenants',
  },
  {
    name: 'whole-outlives-its-part',
    file: 'storage/barrier/derived-cache.ts',
    find: 'for (const part of derived.parts) if (!this.#isCurrent(part)) return false;',
    replace: '',
    breaks: 'a set of policies keeps the old rules of one that has changed',
    profile: 'tenants',
  },
  {
    name: 'source-is-not-recorded',
    file: 'storage/barrier/barrier-tx.ts',
    find: 'this.parsed(noted(key, false),',
    replace: 'this.parsed(key,',
    breaks: 'cached rights outlast a change of the policy or group that they were read from',
    profile: 'tenants',
  },
  {
    name: 'listing-outlives-a-commit',
    file: 'storage/barrier/derived-cache.ts',
    find: 'if (this.#folders.size > 0) for',
    replace: "if (key.includes('/logical/') === false) for",
    breaks: 'a cached listing of secrets lacks new ones, and has deleted ones',
    profile: 'tenants',
  },
  {
    name: 'audited-as-another-token',
    file: 'model/audit/entry.ts',
    find: 'kept?.get(token.id);\n  if (known?.token === token && known.all === all) return known;',
    replace: 'kept?.get(token.type);\n  if (known !== undefined) return known;',
    also: [
      { file: 'model/audit/entry.ts', find: 'kept?.set(\n    token.id,', replace: 'kept?.set(token.type,' },
    ],
    breaks: 'audit entries name the token of an earlier request',
    profile: 'audited',
  },
  {
    name: 'head-of-another-request',
    file: 'requests/kernel/matrix/pass.ts',
    find: 'lineHeads: [],',
    replace: 'lineHeads: (core.lineHeads ??= []),',
    also: [
      {
        file: 'model/audit/entry.ts',
        find: 'before.caller !== caller ||',
        replace: 'before.caller?.token !== caller?.token ||',
      },
    ],
    breaks: 'audit entries repeat an earlier request of the same token',
    profile: 'audited',
  },
  {
    name: 'read-outruns-its-line',
    file: 'requests/kernel/matrix/steps.ts',
    find: '    await pass.requestLine;\n',
    replace: '',
    breaks: 'a read is served although no audit device logged its request',
    profile: 'audited',
  },
];
