/** Every request that revokes, destroys or deletes is sent with a typo and below a wrong parent, before and after each kind of loss. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Endpoint } from '@holdfast/api';
import { pathInNamespace } from '../model/mounts/mount.ts';
import { backendOf, findMount } from '../model/mounts/table.ts';
import { HANDLERS } from '../node/handlers.ts';
import { snapshotOf } from '../replication/testing/snapshot.ts';
import { createRouter } from '../requests/kernel/routing/path-router.ts';
import {
  MORE_ENDINGS,
  OTHER_PARENTS,
  TARGETS,
  UNTRIED,
} from '../requests/system/replication/testing/every-ending.ts';
import { BEFORE, LOST, type Request, type Step } from '../requests/system/replication/testing/every-write.ts';
import { restoreOn } from '../testing/restore.ts';
import { DR, type Site, Sites } from '../testing/sites.ts';
import { stepRunner } from '../testing/step-runner.ts';

/** `malformed` and `typo` change a name. The others keep it, and change where the request is sent. */
type How = 'typo' | 'malformed' | 'parent' | 'mount' | 'namespace';
type Mistake = {
  readonly step: Step;
  readonly how: How;
  readonly endpoint: string;
  readonly label: string;
  readonly request: Request;
};
type Outcome = { readonly status: number; readonly errors: unknown; readonly isWarned: boolean };

const router = createRouter(HANDLERS.routes);
/** The step's own probe lists all revocations, and a mistyped serial number may join them. */
const CERTIFICATE = { line: 'GET pki/cert/$c1' };
const TENANT = 'tenant/';
/** What the server has generated. A role tag and an LDAP account may exist in several mounts. */
const UNIQUE_IDENTIFIER = /\$(?!tag|account)/;

/** The mistakes that look like a request for a lost item. A name or a custom secret ID may be in use in several mounts. */
const LENIENT = [
  'approle role/{role_name}/secret-id-accessor/destroy: typo',
  'approle role/{role_name}/secret-id/destroy: mount,namespace',
  'cert crls/{name}: malformed,mount,namespace,typo',
  'ldap library/manage/{name...}/check-in: malformed,mount,namespace,typo',
  'ldap library/{name...}/check-in: malformed,mount,namespace,typo',
  'pki revoke: typo',
  'token revoke-orphan: typo',
  'transit keys/{name}: malformed,mount,namespace,typo',
];

const kindOf = ({ backend, synopsis }: Endpoint, operation: string) => `${backend} ${operation} ${synopsis}`;
const isEnding = ({ path }: Endpoint, operation: string) =>
  operation === 'delete' ||
  (operation === 'update' && /\b(?:revoke|destroy|delete(?!-restore)|check-in|remove|trim)\b/.test(path));

/** The first keeps the form of a UUID, a token or a serial number. */
const mistyped = (name: string) =>
  [
    ['typo', name.slice(0, -1) + (name.endsWith('0') ? 'f' : '0')],
    ['malformed', `${name.slice(0, -1)}_`],
  ] as const;

/** A primary with a live target for each ending, and the mistaken forms of those endings. */
async function world() {
  const sites = new Sites();
  const { a, filled, send, run, probe } = await stepRunner(sites);
  await a.write('sys/mounts/kv', { type: 'kv-v2' });
  for (const request of [...BEFORE, ...TARGETS]) await run(request);
  await a.write('sys/namespaces/tenant');
  await a.write('sys/mounts/unrelated', { type: 'kv' });
  await a.write(`${DR}/primary/enable`);

  const kinds = new Set<string>();
  const twins = new Set<string>();
  const mistakes: Mistake[] = [];
  for (const step of [...LOST, ...MORE_ENDINGS]) {
    const { line, body = {} } = filled(step);
    const [method = '', path = ''] = line.split(' ');
    const operation = { DELETE: 'delete', POST: 'update' }[method] ?? '';
    const found = await a.vault.core.store.read((tx) => findMount(tx, path));
    const match = found && router.find(backendOf(found.mount), found.rest);
    if (!match || !isEnding(match.route.endpoint, operation) || step.token !== undefined) continue;
    kinds.add(kindOf(match.route.endpoint, operation));
    const endpoint = `${match.route.endpoint.backend} ${match.route.endpoint.path}`;
    const add = (how: How, to: string, fields = body, field = '') => {
      const label = `${step.line} ${Object.keys(body)} (${how}${field && ` in ${field}`})`.replace('  ', ' ');
      mistakes.push({ step, how, endpoint, label, request: { line: `${method} ${to}`, body: fields } });
    };
    for (const [field, value] of Object.entries(match.parameters)) {
      const at = path.lastIndexOf(value);
      for (const [how, name] of mistyped(value))
        add(how, path.slice(0, at) + name + path.slice(at + value.length), body, field);
    }
    for (const [field, value] of Object.entries(body)) {
      const [given] = [value].flat();
      // The DELETE of a role's option ignores the value.
      if (typeof given !== 'string' || (method === 'DELETE' && !path.endsWith('/destroy'))) continue;
      for (const [how, name] of mistyped(given))
        add(how, path, { ...body, [field]: Array.isArray(value) ? [name] : name }, field);
    }
    for (const [parent, other] of OTHER_PARENTS)
      if (parent.test(path) && Object.keys(body).length > 0) add('parent', path.replace(parent, other));
    const { table, type, options } = found.mount;
    // A token has one cubbyhole for all namespaces.
    if (type !== 'cubbyhole') add('namespace', TENANT + path);
    if (['system', 'token', 'identity', 'cubbyhole'].includes(type)) continue;
    const twin = { ...found.mount, path: `twin-${found.mount.path}` };
    add('mount', pathInNamespace(twin) + found.rest);
    if (twins.has(pathInNamespace(twin))) continue;
    twins.add(pathInNamespace(twin));
    await a.write(`sys/${table}/${twin.path.slice(0, -1)}`, { type, options });
    await a.write(`${TENANT}sys/${table}/${found.mount.path.slice(0, -1)}`, { type, options });
  }

  const probed = [...new Set(mistakes.map(({ step }) => step))].filter((step) => step.probe !== null);
  const outcomes = async (site: Site) => {
    const targets = async () => {
      const states: string[] = [];
      for (const step of probed)
        states.push(
          await probe(site, step.line === 'POST pki/revoke' ? { ...step, probe: CERTIFICATE } : step),
        );
      return states;
    };
    const before = await targets();
    const all = new Map<Mistake, Outcome>();
    for (const mistake of mistakes) {
      const { answer } = await sites.settle(send(site, mistake.request));
      const isWarned = answer.headerWarnings !== '' || Array.isArray(answer.at('warnings'));
      all.set(mistake, {
        status: answer.status,
        errors: answer.at('errors'),
        isWarned,
      });
    }
    assert.deepEqual(await targets(), before, 'a mistaken request has changed a target');
    return all;
  };
  const first = await outcomes(a);
  /** Returns the mistaken requests whose response differs from the first one. */
  const changedOn = async (site: Site) =>
    [...(await outcomes(site))].filter(
      ([mistake, now]) => JSON.stringify(now) !== JSON.stringify(first.get(mistake)),
    );
  const restore = async (lose?: () => Promise<unknown>) => {
    const snapshot = await sites.settle(snapshotOf(a.vault.core));
    await lose?.();
    await sites.settle(restoreOn(a, snapshot));
  };
  return { sites, a, kinds, first, changedOn, restore };
}

const labelsOf = (rows: Iterable<readonly [Mistake, Outcome]>) => [...rows].map(([{ label }]) => label);

/** Whether the request has an identifier that belongs to the live target alone. */
const namesTarget = ({ step, how }: Mistake) =>
  how !== 'typo' && how !== 'malformed' && UNIQUE_IDENTIFIER.test(JSON.stringify([step.line, step.body]));

/** After a loss: only the listed mistakes get a different response, which is a success with a warning. */
function assertLenient(changed: readonly (readonly [Mistake, Outcome])[], expected: readonly string[]): void {
  assert.deepEqual(labelsOf(changed.filter(([, { status, isWarned }]) => status >= 300 || !isWarned)), []);
  assert.deepEqual(labelsOf(changed.filter(([mistake]) => namesTarget(mistake))), []);
  const found = new Map<string, Set<How>>();
  for (const [{ endpoint, how }] of changed) found.getOrInsertComputed(endpoint, () => new Set()).add(how);
  assert.deepEqual([...found].map(([endpoint, hows]) => `${endpoint}: ${[...hows].sort()}`).sort(), expected);
}

test('every ending has a case or a reason, and no mistaken revocation succeeds silently', async () => {
  const { kinds, first } = await world();
  const endings = HANDLERS.routes.flatMap(({ endpoint }) =>
    Object.keys(endpoint.operations)
      .filter((operation) => isEnding(endpoint, operation))
      .map((operation) => ({
        line: `${endpoint.backend} ${endpoint.path}`,
        kind: kindOf(endpoint, operation),
      })),
  );
  const excused = Object.values(UNTRIED).flat();
  assert.deepEqual(
    excused.filter((line) => !endings.some((one) => one.line === line && !kinds.has(one.kind))),
    [],
    'testing/every-ending.ts excuses an endpoint that is gone or has a case',
  );
  for (const { line, kind } of endings) if (excused.includes(line)) kinds.add(kind);
  assert.deepEqual(
    endings.filter(({ kind }) => !kinds.has(kind)).map(({ line }) => line),
    [],
    'an endpoint that revokes or deletes is also tried with a typo and a wrong parent: add a step to core/src/requests/system/replication/testing/every-write.ts, or a case or a reason to every-ending.ts beside it',
  );
  // The DELETE of a name is idempotent, as in Vault.
  const silent = [...first].filter(
    ([mistake, { status, isWarned }]) =>
      status < 300 && !isWarned && (mistake.step.line.startsWith('POST') || namesTarget(mistake)),
  );
  assert.deepEqual(labelsOf(silent), []);
});

test('a restore or a switchover that cannot have lost the item changes no response, unlike a failover', async () => {
  const { sites, a, changedOn, restore } = await world();
  await restore();
  assert.deepEqual(labelsOf(await changedOn(a)), []);

  await restore(() => a.write('unrelated/secret', { v: 1 }));
  await a.send('delete', `${DR}/stranded/${(await a.read(`${DR}/stranded`)).text('data.sets.0.id')}`);
  assert.deepEqual(labelsOf(await changedOn(a)), []);

  const b = await sites.add('b');
  await sites.enable(a, b);
  await sites.settle(a.write(`${DR}/primary/demote`));
  await sites.settle(b.operate('promote'));
  assert.deepEqual(labelsOf(await changedOn(b)), []);

  await sites.rejoin(b, a);
  await sites.part(b, a);
  await sites.settle(a.operate('promote'));
  assertLenient(await changedOn(a), LENIENT);
});

test('a restore makes only the mounts lenient whose writes it has lost, and all if it has lost a mount', async () => {
  const { a, changedOn, restore } = await world();
  await restore(() => a.write('auth/approle/role/ids/secret-id'));
  assertLenient(await changedOn(a), ['approle role/{role_name}/secret-id-accessor/destroy: typo']);
  await restore(() => a.write('sys/mounts/lost', { type: 'kv' }));
  assertLenient(await changedOn(a), LENIENT);
});
