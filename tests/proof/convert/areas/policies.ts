/** Generated policies decide as on the source, also after a rewrite. `POLICY_CASES` sets their number. */
import assert from 'node:assert/strict';
import { inspectPolicy } from '@holdfast/server/inspect';
import { generator } from '../../../../core/src/model/policy/testing/generator.ts';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { type Area, findingAt } from '../area.ts';

type Asked = readonly [method: string, path: string, body: object | undefined];
type Case = {
  readonly policies: ReadonlyMap<string, string>;
  readonly token: string;
  readonly requests: readonly Asked[];
};

const CASES = Number(process.env['POLICY_CASES'] ?? 12);
const METADATA = { plain: 'a', slash: 'a/b', empty: '' };
const TEMPLATES = [...Object.keys(METADATA), 'absent'].map((key) => `{{identity.entity.metadata.${key}}}`);
const CAPABILITIES = ['read', 'list', 'create', 'delete', 'sudo'];
const CONSTRAINTS = [
  'required_parameters = ["x"]',
  'allowed_parameters = { x = ["a*"] }',
  'allowed_parameters = { x = ["b"], "*" = [] }',
  'denied_parameters = { x = ["b"] }',
  'denied_parameters = { "*" = [] }',
  'min_wrapping_ttl = "1m"',
];
const EXPIRATIONS = ['expiration = "2001-01-01T00:00:00Z"', 'expiration = "2101-01-01T00:00:00Z"'];
const NAMES = ['a', 'b', 'ab'];
const below = (paths: readonly string[]) => paths.flatMap((path) => NAMES.map((name) => `${path}/${name}`));
const PATHS = below(['acl', ...below(['acl', ...below(['acl'])])]);

const area: Area = async (source, { name, exported }) => {
  const product = name === 'openbao' ? name : 'vault';
  const random = generator(61);
  const pick = (items: readonly string[]) => items[random(items.length)] ?? '';
  const several = <T>(max: number, one: () => T) => Array.from({ length: 1 + random(max) }, one);
  const rule = () => {
    const segments = several(3, () => (random(6) === 0 ? pick(TEMPLATES) : pick([...NAMES, '+', '+'])));
    const path = [pick(['acl', 'acl', '/acl']), ...segments].join('/') + pick(['', '', '/', '*', '/*']);
    const capabilities = random(7) === 0 ? ['deny'] : several(4, () => pick(CAPABILITIES));
    const more = random(4) === 0 ? pick([...CONSTRAINTS, ...(name === 'openbao' ? EXPIRATIONS : [])]) : '';
    return `path "${path.replace('+*', '*')}" { capabilities = ${JSON.stringify(capabilities).replace('"create"', '$&,"update"')} ${more} }`;
  };
  const request = (): Asked => {
    const method = pick(['GET', 'LIST', 'POST', 'DELETE']);
    const body = method === 'POST' ? { [pick(['x', 'y'])]: pick(NAMES) } : undefined;
    return [method, pick(PATHS) + (method === 'LIST' ? '/' : ''), body];
  };
  const write = async (site: Site, policies: Case['policies']) => {
    const settings = name === 'openbao' ? { allow_slashes_in_identity_templates: true } : {};
    const semantics = site === source && exported?.origin === 'holdfast' ? product : undefined;
    for (const [one, policy] of policies)
      await site.must('POST', `sys/policies/acl/${one}`, { policy, semantics, ...settings });
  };

  await source.must('POST', 'sys/mounts/acl', { type: 'kv' });
  await source.must('POST', 'auth/token/roles/acl', { allowed_entity_aliases: 'acl' });
  const before = new Map<Case, ReadonlyMap<string, string>>();
  for (let n = 0; n < CASES; n++) {
    const policies = new Map(['a', 'b'].map((half) => [`acl-${n}${half}`, several(8, rule).join('\n')]));
    await write(source, policies);
    const { auth } = await source.must('POST', 'auth/token/create/acl', {
      policies: [...policies.keys()],
      entity_alias: 'acl',
    });
    if (n === 0) await source.must('POST', `identity/entity/id/${auth.entity_id}`, { metadata: METADATA });
    const one = { policies, token: auth.client_token, requests: Array.from({ length: 8 }, request) };
    before.set(one, await decisions(source, one));
  }

  return {
    async 'a decision differs only by a denied folder that the report names'(target) {
      const wrong: string[] = [];
      for (const [n, [one, theirs]] of [...before].entries()) {
        if (n % 2 === 1) await write(target, one.policies);
        const texts = [...one.policies.values()];
        const notes = texts.flatMap((text) => inspectPolicy(text, product).differences);
        const isNamed = notes.some((note) => note.includes('refuses listing'));
        const losses = exported?.report().losses ?? [];
        const hasLoss = [...one.policies.keys()].some((policy) =>
          findingAt(losses, `sys/policies/acl/${policy}`),
        );
        for (const [question, ours] of await decisions(target, one)) {
          const isHoldfastsDenial = exported?.origin === 'holdfast' && theirs.get(question) === 'deny';
          if ((hasLoss && ours === 'deny') || (isNamed && isHoldfastsDenial && question.endsWith('/')))
            continue;
          if (ours === theirs.get(question) || (isNamed && ours === 'deny' && question.endsWith('/')))
            continue;
          wrong.push(`${question}: ${theirs.get(question)} became ${ours}\n${texts.join('\n')}`);
        }
      }
      assert.equal(wrong.length, 0, wrong.slice(0, 3).join('\n\n'));
    },
  };
};

async function decisions(site: Site, { token, requests }: Case): Promise<ReadonlyMap<string, string>> {
  const paths = PATHS.flatMap((path) => [path, `${path}/`]);
  const { data } = await site.must('POST', 'sys/capabilities', { token, paths });
  const found = new Map<string, string>(paths.map((path) => [path, data[path].sort().join()]));
  for (const [method, path, body] of requests) {
    const { status } = await site.call(method, path, body, { token });
    found.set(`${method} ${JSON.stringify(body)} ${path}`, status === 403 ? 'deny' : 'allow');
  }
  return found;
}

export default area;
