import assert from 'node:assert/strict';
import { test } from 'node:test';
import { workspace } from './testing/example.ts';

const RANDOM = 'q7Hd2mXw9RbT4nLc';
const http = (url: string) => `config { hook "http" { secret_file = "/etc/hook", url = "${url}" } }`;
const exec = (...words: string[]) =>
  `config { hook "exec" { command = ${JSON.stringify(['/bin/page', ...words])} } }`;
const env = (entry: string) => `config { hook "exec" { command = ["/bin/page"], env = { ${entry} } } }`;

test('what may be a credential is accepted with a note, and is never printed', async (t) => {
  const { generate } = workspace(t);
  await generate();
  for (const [more, remedy] of [
    [http(`https://chat.test/services/T1/${RANDOM}`), /"url".*whole URL/],
    [http('https://swordfish@events.test/'), /"url"/],
    [exec('-H', 'Authorization: Bearer swordfish'), /"command".*pass_env/],
    [exec('-H', 'X-Api-Key: swordfish'), /"command"/],
    [exec('-u', 'ops:swordfish'), /"command"/],
    [exec('--api-key', 'swordfish'), /"command"/],
    [exec('-c', 'page --routing-key swordfish'), /"command"/],
    [exec('https://dns.test/update?k=swordfish'), /"command"/],
    [exec(RANDOM), /"command"/],
    [env('ROUTING_KEY = "swordfish"'), /"ROUTING_KEY".*holdfast.env/],
    [env('DB = "Server=db.test;Pwd=swordfish"'), /"DB"/],
    [env(`TARGET = "${RANDOM}"`), /"TARGET"/],
    [
      `config { telemetry { dogstatsd_addr = "127.0.0.1:8125", dogstatsd_tags = ["api_key:swordfish"] } }`,
      /tags"/,
    ],
  ] as const) {
    const { notes, changes } = await generate({ more });
    assert.match(notes.join(), /deployment.hcl:7:\d+: .* may contain a credential/, more);
    assert.match(notes.join(), remedy);
    const printed = [...notes, ...changes.flatMap(({ diff }) => diff)].join('\n');
    assert.doesNotMatch(printed, new RegExp(`swordfish|${RANDOM}`));
  }
});

test('references, paths and identifiers get no note', async (t) => {
  const { plan } = workspace(t);
  for (const lines of [
    { more: http('https://events-0a1b2c3d4e5f6a7b.test/holdfast/failover') },
    { more: http('file:///etc/holdfast/hook-url') },
    { more: exec('--key-file', '/etc/holdfast/key', '--zone', 'example.test') },
    { more: env('SITE = "frankfurt", KEY_FILE = "/etc/holdfast/key"') },
    { seal: 'seal "awskms" { region = "eu-west-1", kms_key_id = "1234abcd-12ab-34cd-56ef-1234567890ab" }' },
  ])
    assert.doesNotMatch((await plan(lines)).notes.join(), /credential/, JSON.stringify(lines));
});
