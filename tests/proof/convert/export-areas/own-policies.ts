/** Policies with all that Holdfast accepts never grant more on the target. `POLICY_CASES` sets the number of generated ones. */
import assert from 'node:assert/strict';
import { policyWarnings } from '../../../../core/src/convert/converters/system/policy-warnings-export.ts';
import { parsePolicy } from '../../../../core/src/model/policy/policy.ts';
import { generator } from '../../../../core/src/model/policy/testing/generator.ts';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { type ExportArea, findingAt, sameReads } from '../area.ts';

type Asked = readonly [method: string, path: string, body?: object | undefined];
type Case = {
  readonly policies: ReadonlyMap<string, string>;
  readonly token: string;
  readonly requests: readonly Asked[];
};
/** The rights by query. A request that is allowed has the one right `allow`. */
type Rights = ReadonlyMap<string, readonly string[]>;

const CASES = Number(process.env['POLICY_CASES'] ?? 24);
const TEMPLATES = ['plain', 'absent'].map((key) => `{{identity.entity.metadata.${key}}}`);
const SHARED_CAPABILITIES = ['read', 'list', 'create', 'update', 'delete', 'sudo'];
const OWN_CAPABILITIES = ['scan', 'subscribe', 'recover'];
const MORE = [
  'required_parameters = "x"',
  'allowed_parameters = { x = ["a*"] }',
  'allowed_parameters = { x = "b", X = ["ab"] }',
  'denied_parameters = { x = ["b"] }',
  'min_wrapping_ttl = "1d2h"',
  'capabilities = "read"',
  'subscribe_event_types = ["*"]',
  'expiration = "2001-01-01T00:00:00Z"',
  'expiration = 4102444800',
];
const NAMES = ['a', 'b', 'ab'];
const below = (paths: readonly string[]) => paths.flatMap((path) => NAMES.map((name) => `${path}/${name}`));
const PATHS = below(['rules', ...below(['rules', ...below(['rules'])])]);

const READ = 'capabilities = ["read"]';
/** Each allows a read of `rules/a`, and nothing else. */
const FORMS = [
  `\ufeffpath "rules/a" { ${READ} }`,
  `# \0 \ue123\rpath "rules/a" { ${READ} }`,
  `path = { "rules/a" = { ${READ} } }`,
  `path "rules/\\x61" { ${READ} }\npath "it\\'s \\u0024{" { capabilities = "read" }`,
  `path "rules/a" { ${READ}\nallowed_parameters { x = [100000000000000000000, { y = [true] }] } }`,
  `path "rules/a" { ${READ}\nexpiration = "0001-01-01T00:00:00Z" }`,
  '{"path": [{"rules\\/a": [{"capabilities": ["read"], "denied_parameters": null}]}]}',
  '{"path": {"rules/a": {"capabilities": ["read"]}, "rules/b": {"allowed_parameters": {"x": []}}}}',
];

/** Holdfast refuses the request, and at least one product would allow it with this text. */
const BYPASSES: readonly (readonly [policy: string, ...Asked])[] = [
  [
    'path "rules/*" { capabilities = ["list"] }\npath "rules/b/*" { capabilities = ["deny"] }',
    'LIST',
    'rules/b/',
  ],
  [
    'path "rules/+/*" { capabilities = ["list"] }\npath "rules/+/b/*" { capabilities = ["deny"] }',
    'LIST',
    'rules/a/b/',
  ],
  [
    'path "rules/*" { capabilities = ["list"] }\npath "rules/+" { capabilities = ["deny"] }',
    'LIST',
    'rules/b/',
  ],
  [
    `path "sys/*" { ${READ} }\npath "sys/policies/acl/default" { capabilities = ["deny"] }`,
    'GET',
    'sys/policy/default',
  ],
  [
    `path "sys/*" { ${READ} }\npath "sys/policies/*" { capabilities = ["deny"] }`,
    'GET',
    'sys/policy/default',
  ],
  [
    `path "sys/*" { ${READ} }\npath "sys/policy/default" { capabilities = ["deny"] }`,
    'GET',
    'sys/policies/acl/default',
  ],
  ['path "*" { capabilities = ["patch"] }', 'PATCH', 'sys/policies/acl/rules-plain', { policy: '# patched' }],
  [
    '{"path": {"rules/a": {"capabilities": ["create", "update"], "allowed_parameters": {"x": [false]}}}}',
    'POST',
    'rules/a',
    { x: true },
  ],
];

const area: ExportArea = async (source, { name, exported }) => {
  const product = name === 'openbao' ? name : 'vault';
  const random = generator(80);
  const pick = (items: readonly string[]) => items[random(items.length)] ?? '';
  const several = <T>(max: number, one: () => T) => Array.from({ length: 1 + random(max) }, one);
  const rule = () => {
    const segments = several(3, () => (random(8) === 0 ? pick(TEMPLATES) : pick([...NAMES, '+'])));
    const path = ['rules', ...segments].join('/') + pick(['', '', '/', '*', '/*']);
    const capabilities =
      random(6) === 0
        ? ['deny']
        : several(5, () => pick(random(12) === 0 ? OWN_CAPABILITIES : SHARED_CAPABILITIES));
    const written = JSON.stringify(capabilities).replace(/"create"|"update"/, '"create","update"');
    return `path "${path.replace('+*', '*')}" {\ncapabilities = ${written}\n${random(4) === 0 ? pick(MORE) : ''}\n}`;
  };
  const request = (): Asked => {
    const method = pick(['GET', 'LIST', 'POST', 'DELETE']);
    return [
      method,
      pick(PATHS) + (method === 'LIST' ? '/' : ''),
      method === 'POST' ? { [pick(['x', 'y'])]: pick(NAMES) } : undefined,
    ];
  };
  const holder = async (policies: Case['policies'], settings = {}): Promise<string> => {
    for (const [one, policy] of policies)
      await source.must('POST', `sys/policies/acl/${one}`, { policy, ...settings });
    const { auth } = await source.must('POST', 'auth/token/create/rules', {
      policies: [...policies.keys()],
      entity_alias: 'rules',
    });
    await source.must('POST', `identity/entity/id/${auth.entity_id}`, { metadata: { plain: 'a' } });
    exported.keep(auth.client_token);
    return auth.client_token;
  };
  const holders = async (kind: string, texts: readonly string[]) => {
    const tokens: string[] = [];
    for (const [n, text] of texts.entries())
      tokens.push(await holder(new Map([[`rules-${kind}-${n}`, text]])));
    return tokens;
  };

  await source.must('POST', 'sys/mounts/rules', { type: 'kv' });
  await source.must('POST', 'auth/token/roles/rules', { allowed_entity_aliases: 'rules' });
  const before = new Map<Case, Rights>();
  for (let n = 0; n < CASES; n++) {
    const policies = new Map(['a', 'b'].map((half) => [`rules-${n}${half}`, several(6, rule).join('\n')]));
    const one = { policies, token: await holder(policies), requests: Array.from({ length: 8 }, request) };
    before.set(one, await rightsOf(source, one));
  }
  const forms = await holders('form', FORMS);
  const bypassing = await holders(
    'bypass',
    BYPASSES.map(([policy]) => policy),
  );
  const bypasses = async (site: Site) => {
    for (const [n, [policy, method, path, body]] of BYPASSES.entries()) {
      await site.must('GET', 'auth/token/lookup-self', undefined, { token: bypassing[n] ?? '' });
      const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {};
      const { status } = await site.call(method, path, body, { token: bypassing[n] ?? '', headers });
      // Vault cannot patch a policy.
      assert.equal(status, method === 'PATCH' && site !== source && product === 'vault' ? 405 : 403, policy);
    }
  };
  const plain = `# Ours.\npath "rules/{{identity.entity.id}}/*" {\n  ${READ}\n  allowed_parameters = { x = [1, "a*", ["b"]] }\n}\n`;
  await source.putPolicy('rules-plain', plain);
  await bypasses(source);
  const temporary = await holder(new Map([['rules-temporary', `path "rules/a" { ${READ} }`]]), {
    ttl: '1h',
    cas_required: true,
    cas: -1,
  });
  const lossOf = (policy: string) => findingAt(exported.report().losses, `sys/policies/acl/${policy}`);
  const sameText = await sameReads(
    source,
    ['sys/policies/acl/rules-plain', 'sys/policies/acl/default'],
    ['modified', 'version', 'semantics'],
  );

  return {
    async 'an ordinary policy keeps its text'(target) {
      await sameText(target);
      assert.equal(lossOf('rules-plain') + lossOf('default'), '');
    },
    async 'a text that the target would not parse is rewritten without a loss'(target) {
      for (const [n, token] of forms.entries()) {
        const { data } = await target.must('POST', 'sys/capabilities', {
          token,
          paths: ['rules/a', 'rules/b'],
        });
        assert.deepEqual(
          [data['rules/a'], data['rules/b'], lossOf(`rules-form-${n}`)],
          [['read'], ['deny'], ''],
          FORMS[n],
        );
      }
    },
    'what a policy refuses by itself stays refused': bypasses,
    async 'an expiration and check-and-set hold, or the policy grants nothing'(target) {
      const { data } = await target.must('POST', 'sys/capabilities', { token: temporary, path: 'rules/a' });
      assert.deepEqual(data['rules/a'], [product === 'vault' ? 'deny' : 'read']);
      if (product === 'vault') return assert.match(lossOf('rules-temporary'), /no expiration/);
      const path = 'sys/policies/acl/rules-temporary';
      assert.ok(Date.parse((await target.read(path)).expiration) > Date.now());
      assert.equal((await target.call('POST', path, { policy: '# none' })).status, 400);
      await target.must('POST', path, { policy: '# none', cas: 1 });
    },
    async 'generated policies grant no more, and less only with a loss, except for the folders that a note names'(
      target,
    ) {
      const wrong: string[] = [];
      for (const [one, ours] of before) {
        const texts = [...one.policies.values()];
        const notes = texts.flatMap((text) => policyWarnings(parsePolicy(text).rules, {}, product));
        const namesFolders = notes.some((note) => note.startsWith('for a LIST'));
        const hasLoss = [...one.policies.keys()].some(lossOf);
        for (const [question, theirs] of await rightsOf(target, one)) {
          const held = ours.get(question) ?? [];
          if (namesFolders && question.endsWith('/')) continue;
          if (theirs.every((right) => held.includes(right)) && (hasLoss || theirs.length === held.length))
            continue;
          wrong.push(`${question}: [${held}] became [${theirs}]\n${texts.join('\n--\n')}`);
        }
      }
      assert.equal(wrong.length, 0, wrong.slice(0, 2).join('\n\n'));
    },
  };
};

async function rightsOf(site: Site, { token, requests }: Case): Promise<Rights> {
  const paths = PATHS.flatMap((path) => [path, `${path}/`]);
  const { data } = await site.must('POST', 'sys/capabilities', { token, paths });
  const found = new Map(
    paths.map((path) => [path, SHARED_CAPABILITIES.filter((name) => data[path].includes(name))]),
  );
  for (const [method, path, body] of requests) {
    const { status } = await site.call(method, path, body, { token });
    assert.ok(status < 500, `${method} ${path}: ${status}`);
    found.set(`${method} ${JSON.stringify(body)} ${path}`, status === 403 ? [] : ['allow']);
  }
  return found;
}

export default area;
