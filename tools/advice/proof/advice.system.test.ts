/**
 * Runs every command that the manual, a help text or a message recommends. `ADVICE=pattern` selects files or commands.
 *
 * If a correct command fails here, give it its state in preparations.ts, or its values in placeholders.ts.
 */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { Socket } from 'node:net';
import { mock, test } from 'node:test';
import { tutorialOf } from '../../../tests/acceptance/docs-guide.ts';
import { HELD_AT } from '../../cluster/ports.ts';
import { FINDINGS, TUTORIALS } from '../exceptions.ts';
import { adviceIn, allAdvice } from '../extract.ts';
import { followAll } from '../follow.ts';
import { NOW, World } from '../world.ts';

mock.timers.enable({ apis: ['Date'], now: NOW });

// Whatever host an example names, this process reaches only its own listeners.
const { connect } = Socket.prototype;
const { lookup } = dns;
Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
  const { host, port } = Object(args.flat()[0]);
  assert.ok(
    host === '127.0.0.1' && World.ports.has(Number(port)),
    `${host}:${port} is no server of this test`,
  );
  return Reflect.apply(connect, this, args);
};
mock.method(dns, 'lookup', (...args: unknown[]) => {
  assert.ok(args[0] === '127.0.0.1' || args[0] === HELD_AT, `${args[0]} is no address of this test`);
  return Reflect.apply(lookup, dns, args);
});

test('every recommended command works', async (t) => {
  const only = process.env['ADVICE'];
  const advice = allAdvice().filter(({ file, script }) => new RegExp(only ?? '').test(`${file} ${script}`));
  const tutorials = advice.filter(
    ({ file, script }) =>
      file in TUTORIALS && tutorialOf(file).some((block) => `${block.script}\n` === script),
  );
  const outcomes = await followAll(advice.filter((one) => !tutorials.includes(one)));
  t.diagnostic(
    `${advice.length} blocks, examples and mentions in ${new Set(advice.map(({ file }) => file)).size} files`,
  );
  t.diagnostic(`${tutorials.length} blocks are run by ${Object.values(TUTORIALS).join(' and ')}`);
  for (const [kind, all] of Map.groupBy(outcomes, (outcome) => outcome.kind)) {
    t.diagnostic(`${all.length} commands: ${kind}`);
    if (kind === 'finding' || kind === 'not run')
      for (const [text, { length }] of Map.groupBy(all, (outcome) => outcome.text))
        t.diagnostic(`  ${length}: ${text}`);
  }
  const failures = outcomes.filter(({ kind }) => kind === 'failed');
  assert.ok(
    failures.length === 0,
    [
      ...failures.map(({ file, line, text }) => `${file}\n  ${line}\n  ${text}`),
      'A recommended command may need its state in tools/advice/preparations.ts, or a value in placeholders.ts. One that cannot run there needs a row in exceptions.ts.',
    ].join('\n'),
  );
  if (only !== undefined) return;
  for (const place of [
    'README.md',
    'docs/runbook.md',
    'docs/alerts.yml',
    'packaging/debian/README.Debian',
    'packaging/debian/holdfast.1',
    'api/',
    'core/',
    'server/',
    'cli/',
    'web/',
  ])
    assert.ok(
      advice.some(({ file }) => file.startsWith(place)),
      `nothing was found in ${place}`,
    );
  assert.deepEqual(
    FINDINGS.filter(([, { source }]) => !outcomes.some(({ text }) => text === source)),
    [],
  );
});

test('wrong advice fails, wherever it is written', async () => {
  const block = (line: string) => `\`\`\`sh\n${line}\n\`\`\``;
  const put = (expression: string) => `$${`{${expression}}`}`;
  const controls: readonly (readonly [string, string, RegExp])[] = [
    ['a.md', 'Run `holdfast repair`.', /exit code 127/],
    ['a.md', 'Run `operator dr\nrepair`.', /Unknown command "repair"/],
    ['a.md', 'Run `backup status -all`.', /not defined: -all/],
    ['a.md', 'Run `holdfast operator diagnose -all`.', /not defined: -all/],
    ['a.md', 'Run `operator dr backup status` on the DR secondary.', /-dr-token/],
    ['a.md', 'Run `holdfast read sys/repair`.', /No value found|unsupported path/],
    ['a.md', 'Run `holdfast delete sys/key-status`.', /unsupported operation/],
    ['a.md', 'Run `holdfast write sys/rotate`.', /Must supply data/],
    ['a.md', 'Run `filter sett`.', /Unknown command "sett"/],
    ['a.md', 'Run `filtr set`.', /unknown program filtr/],
    ['a.md', 'Run `revivd -revoke`.', /unknown program revivd/],
    ['a.md', 'Run `reindex force=true`.', /unknown program reindex/],
    ['a.md', 'Run `etcdctl alarm clear`.', /unknown program etcdctl/],
    ['a.md', 'Run `npm run repair`.', /no such script/],
    ['a.md', 'Run `npm run bench -- repair`.', /repair/],
    ['README.Debian', 'Run:\n\n  holdfast status -x\n', /not defined: -x/],
    ['a.1', 'holdfast status \\-x\n', /not defined: -x/],
    ['a.md', block('holdfast kv get'), /Not enough arguments/],
    ['a.md', block('holdfast kv put secret/app a=1 -cas=1'), /flags must be provided before/],
    ['a.md', block('id=$(holdfast write -field=id identity/entity colour=red)'), /unrecognized parameter/],
    [
      'a.md',
      block('holdfast secrets enable pki\nholdfast write pki/issue/web common_name=a'),
      /unknown role/,
    ],
    ['a.md', block('holdfast kv put secret/app a="$unset"'), /placeholder has no value/],
    ['a.md', block('holdfast server -dev -x'), /not defined: -x/],
    ['a.md', block('npm run repair'), /no such script/],
    ['a.md', block('holdfst status'), /unknown program/],
    ['a.yml', `summary: "It is down: see 'holdfast status now'"`, /Too many arguments/],
    ['a.ts', `const text = 'Run "holdfast operator dr ' + 'doctor" on the secondary.';`, /-dr-token/],
    [
      'a.ts',
      `const dr = (w) => \`"${put('program')} operator dr ${put('w')}"\`; say(dr('lag -x'));`,
      /not defined: -x/,
    ],
    ['a.ts', 'const help = `Like this:\n\n  $ {program} policy list \\\\\n    -x`;', /not defined: -x/],
    ['a.tsx', 'const hint = <p>Use <code>holdfast operator rotate -x</code></p>;', /not defined: -x/],
  ];
  for (const [file, text, expected] of controls) {
    const failures = (await followAll(adviceIn(file, text))).filter(({ kind }) => kind === 'failed');
    assert.equal(failures.length, 1, text);
    assert.match(failures[0]?.text ?? '', expected);
  }
});
