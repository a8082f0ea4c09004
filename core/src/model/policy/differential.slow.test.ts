/** The compiled Acl against a matcher that is written for clarity only and shares no code with it. tests/proof/convert/areas/policies.ts asks genuine servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesPath, moreSpecific, parsePattern, reachesBelow } from '@holdfast/api/policy-pattern';
import { Memory } from '../../base/memory.ts';
import { runSync, UNPACED } from '../../base/pace.ts';
import { UNMETERED } from '../../base/step-meter.ts';
import type { Capability } from './acl.ts';
import { aclOf, compileAcl } from './compile.ts';
import { compiledPolicy } from './compiled-policy.ts';
import { DENY } from './permissions.ts';
import { parsePolicy } from './policy.ts';
import { compileRules, findExact, findPattern, joinIndexes } from './rule-index.ts';
import { generator } from './testing/generator.ts';

type Rule = { readonly path: string; readonly capabilities: readonly Capability[] };

/** Whether `pattern` matches, by comparing character by character under every expansion of the wildcards. */
function slowMatch(pattern: string, path: string): boolean {
  const star = pattern.endsWith('*');
  const want = (star ? pattern.slice(0, -1) : pattern).split('/');
  const have = path.split('/');
  if (star ? have.length < want.length : have.length !== want.length) return false;
  return want.every((segment, i) => {
    const own = have[i] ?? '';
    // A `+` followed by `*` cannot occur: `+*` is forbidden.
    if (segment === '+') return true;
    return star && i === want.length - 1 ? own.slice(0, segment.length) === segment : own === segment;
  });
}

/** Vault's documented priority of path patterns, point by point; -1 when `a` is the less specific. */
function slowOrder(a: string, b: string): number {
  const first = (text: string) => {
    const positions = [...text].flatMap((letter, i) => {
      const whole =
        letter === '+' && (i === 0 || text[i - 1] === '/') && (i + 1 === text.length || text[i + 1] === '/');
      return whole || (letter === '*' && i === text.length - 1) ? [i] : [];
    });
    return positions[0] ?? text.length;
  };
  const plusses = (text: string) => text.split('/').filter((segment) => segment === '+').length;
  if (first(a) !== first(b)) return first(a) < first(b) ? -1 : 1;
  if (a.endsWith('*') !== b.endsWith('*')) return a.endsWith('*') ? -1 : 1;
  if (plusses(a) !== plusses(b)) return plusses(a) > plusses(b) ? -1 : 1;
  if (a.length !== b.length) return a.length < b.length ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
}

function isExact(path: string): boolean {
  return !path.endsWith('*') && !path.split('/').includes('+');
}

function slowBest(paths: readonly string[], path: string): string | undefined {
  return paths
    .filter((pattern) => !isExact(pattern) && slowMatch(pattern, path))
    .sort(slowOrder)
    .at(-1);
}

function slowRule(paths: readonly string[], path: string, list: boolean, denies: (p: string) => boolean) {
  if (paths.includes(path)) return path;
  if (!list || !path.endsWith('/')) return slowBest(paths, path);
  const bare = path.slice(0, -1);
  if (paths.includes(bare)) return bare;
  const folder = slowBest(paths, path);
  const entry = slowBest(paths, bare);
  if (folder === undefined || entry === undefined) return folder ?? entry;
  return denies(entry) && slowOrder(folder, entry) < 0 ? entry : folder;
}

function slowCapabilities(rules: readonly Rule[], path: string, list: boolean): readonly Capability[] {
  const sum = (pattern: string) => {
    const all = rules.filter((rule) => rule.path === pattern).flatMap((rule) => rule.capabilities);
    return all.includes('deny') ? (['deny'] as const) : [...new Set(all)].sort();
  };
  const paths = [...new Set(rules.map((rule) => rule.path))];
  const rule = slowRule(paths, path, list, (pattern) => sum(pattern).includes('deny'));
  const granted = rule === undefined ? [] : sum(rule);
  return granted.length === 0 ? ['deny'] : granted;
}

const SEGMENTS = ['a', 'b', 'ab', 'abc', 'a+', '+a', ''];
const OPERATIONS = ['create', 'read', 'update', 'delete', 'list', 'patch'] as const;
const CAPABILITIES = [...OPERATIONS, 'sudo', 'deny'] as const;

test('50,000 random queries get the result of the slow matcher, however the rules are spread over policies', () => {
  const random = generator(20_260_517);
  const pick = <T>(items: readonly T[]) => items[random(items.length)] as T;
  const path = (wild: boolean) => {
    const parts = Array.from({ length: 1 + random(4) }, () =>
      wild && random(3) === 0 ? '+' : pick(SEGMENTS),
    );
    let text = parts.join('/').replace(/^\/+/, '');
    if (wild && random(2) === 0 && !text.endsWith('+')) text += '*';
    return text.includes('+*') ? 'a' : text;
  };
  let granted = 0;
  let questions = 0;
  while (questions < 50_000) {
    const rules: Rule[] = Array.from({ length: 1 + random(12) }, () => ({
      path: path(true),
      capabilities: Array.from(
        { length: random(6) },
        () => CAPABILITIES[random(15) === 0 ? 7 : random(7)] as Capability,
      ),
    }));
    const source = rules.map(
      (rule) => `path "${rule.path}" { capabilities = ${JSON.stringify(rule.capabilities)} }`,
    );
    const count = 1 + (questions % 4);
    const parsed = parsePolicy(source.join('\n')).rules;
    const policies = Array.from({ length: count }, (_, n) => parsed.filter((_, i) => i % count === n));
    const named = policies.map((own, n) => own.map((rule) => ({ ...rule, policy: `p${n}` })));
    const indexes = named.map((own) => runSync(compileRules(own, undefined)));
    const joined = runSync(joinIndexes(indexes.splice(questions % 3), UNMETERED));
    const acl = aclOf([joined, ...indexes].map((index) => ({ index })));
    const whole = compileAcl(named.flat(), undefined);
    assert.deepEqual(acl.resultant(), whole.resultant());
    const granting = whole.rulePaths().filter((text) => {
      const named = rules
        .filter((rule) => parsePattern(rule.path).text === text)
        .flatMap((rule) => rule.capabilities);
      return named.length > 0 && !named.includes('deny');
    });
    for (const folder of ['a', 'b/a', 'ab']) {
      const expected = granting.some(
        (text) => text === folder || reachesBelow(parsePattern(text), folder.split('/')),
      );
      assert.equal(acl.reaches(`${folder}/`), expected, `${folder}\n${source.join('\n')}`);
    }
    for (let i = 0; i < 25; i++, questions++) {
      const asked = random(4) === 0 ? `${path(false)}/`.replace(/^\/+/, '') : path(false);
      const operation = pick(OPERATIONS);
      const context = `${operation} ${asked}\n${source.join('\n')}`;
      const answer = acl.decide({ operation, path: asked, body: {}, wrapTtlMs: undefined });
      const expected = slowCapabilities(rules, asked, operation === 'list');
      assert.equal(answer.allowed, expected.includes(operation), context);
      assert.equal(answer.sudo, expected.includes('sudo'), context);
      assert.deepEqual(acl.capabilities(asked), slowCapabilities(rules, asked, true), context);
      const question = { operation, path: asked };
      assert.deepEqual(acl.grantingPolicies(question), whole.grantingPolicies(question), context);
      if (answer.allowed) granted += 1;
    }
  }
  assert.ok(granted > 5_000, `the cases must not all be refusals: ${granted}`);
});

test('closing a policy allows nothing that was refused, nor anything that its restriction covered', async () => {
  const random = generator(61);
  const patterns = ['*', 'a/*', 'a/+', '+/b', 'a/b', 'a/b/*', '+/+/*'];
  const bodies = [
    'capabilities = ["read"]',
    'capabilities = ["list"]',
    'policy = "read"',
    'policy = "deny"',
    'required_parameters = ["x"]',
  ];
  const rules = () =>
    Array.from({ length: 3 }, () => `path "${patterns[random(7)]}" { ${bodies[random(5)]} }\n`).join('');
  for (let round = 0; round < 300; round++) {
    const semantics = round % 2 === 0 ? 'vault' : 'openbao';
    const part = async (text: string, isClosed?: true) => ({
      index: (
        await compiledPolicy(
          new Memory(),
          undefined,
          { name: 'p', text, prefix: '', semantics, isClosed },
          UNPACED,
        )
      ).fixed,
    });
    const [other, text] = [await part(rules()), `${rules()}path "${patterns[random(7)]}" { policy = "read"`];
    // No request here satisfies either restriction.
    const open = aclOf([other, await part(`${text} min_wrapping_ttl = 1 }`)]);
    const closed = await part(`${text} mfa_methods = ["m"] }`, true);
    for (const path of ['a', 'a/', 'a/b', 'a/b/', 'a/c', 'c/b/', 'a/b/c']) {
      const question = {
        operation: path.endsWith('/') ? 'list' : 'read',
        path,
        body: {},
        wrapTtlMs: undefined,
      } as const;
      assert.equal(aclOf([closed]).decide(question).allowed, false, text);
      assert.ok(open.decide(question).allowed || !aclOf([other, closed]).decide(question).allowed, text);
    }
  }
});

test('an index finds the best match for every short path, also with wildcard characters in it', () => {
  const texts = [''];
  for (const text of texts) if (text.length < 4) texts.push(...[...'a!+*/'].map((next) => text + next));
  for (const every of [1, 7, 31]) {
    const some = texts.filter((_, n) => n % every === 0);
    const rules = some.map((text) => ({ path: [{ kind: 'text', text } as const], permissions: DENY }));
    const index = runSync(compileRules(rules, undefined));
    const patterns = some.map(parsePattern).sort((a, b) => moreSpecific(b, a));
    for (const path of texts) {
      const matching = patterns.filter((pattern) => matchesPath(pattern, path));
      assert.deepEqual(
        [findExact(index, path)?.pattern, findPattern(index, path, UNMETERED)?.pattern],
        [matching.find(({ text }) => isExact(text)), matching.find(({ text }) => !isExact(text))],
        path,
      );
    }
  }
});

test('a pattern and a path of a megabyte are answered by counting steps, not by searching', () => {
  const long = 'a*'.repeat(500_000);
  const acl = compileAcl(parsePolicy(`path "${long}" { capabilities = ["read"] }`).rules, undefined);
  const ask = (path: string) =>
    acl.decide({ operation: 'read', path, body: {}, wrapTtlMs: undefined }).allowed;
  assert.equal(ask(`${'a*'.repeat(500_000)}tail`), true);
  assert.equal(ask('a'.repeat(1_000_000)), false);
  const deep = compileAcl(
    parsePolicy(`path "${'+/'.repeat(100_000)}x*" { capabilities = ["read"] }`).rules,
    undefined,
  );
  const path = `${'s/'.repeat(100_000)}xyz`;
  assert.equal(deep.decide({ operation: 'read', path, body: {}, wrapTtlMs: undefined }).allowed, true);
});

test('many + rules that share their beginning cost at most their number', () => {
  const rules = Array.from({ length: 2 ** 10 }, (_, i) => {
    const segments = [...i.toString(2).padStart(10, '0')].map((bit) => (bit === '0' ? 'x' : '+'));
    return `path "${segments.join('/')}" { capabilities = ["read"] }`;
  });
  const acl = compileAcl(parsePolicy(rules.join('\n')).rules, undefined);
  const path = Array.from({ length: 10 }, () => 'x').join('/');
  assert.equal(acl.decide({ operation: 'read', path, body: {}, wrapTtlMs: undefined }).allowed, true);
});
