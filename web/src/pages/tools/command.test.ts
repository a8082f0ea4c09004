import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ApiCommand, maskedFailure, maskedLine, parseCommand, requestOf } from './command.ts';
import { outputOf } from './output.ts';
import { quotesLineBreak } from './words.ts';

function parsed(line: string): ApiCommand {
  const command = parseCommand(line);
  assert.ok(command.kind === 'request');
  return command;
}

test('commands become the requests of the CLI', () => {
  for (const [line, method, path, body] of [
    ['vault read -format json /a/b/ version=2', 'GET', 'a/b?version=2'],
    ['holdfast list a/', 'GET', 'a?list=true'],
    ['delete -- -a', 'DELETE', '-a'],
    ['write -f a', 'POST', 'a', '{}'],
    [
      String.raw`write a \  k="x \"y\"" k='$z=' m='\@n' e=`,
      'POST',
      'a',
      String.raw`{"k":["x \"y\"","$z="],"m":"@n","e":""}`,
    ],
    [String.raw`read '%2e%2e/\b?c#d'`, 'GET', '%252e%252e/%5Cb%3Fc%23d'],
  ] as const) {
    assert.deepEqual(requestOf(parsed(line)), { method, path, body, contentType: 'application/json' });
  }
});

test('what the console cannot do is refused, without repeating a value', () => {
  for (const [line, error] of [
    ['read -namespace=hunter2 a', /Unknown flag -namespace/],
    ['read -f a', /Unknown flag -f/],
    ['write a k=v -wrap-ttl=5m', /before the path/],
    ['read -format=yaml a', /table or json/],
    ['read -wrap-ttl=0 a', /duration/],
    ['read a/../../ui', /segment/],
    ['kv get -mount=.. a', /segment/],
    ['write a', /Must supply data/],
    ['write a hunter2', /key=value/],
    ['write a k=@hunter2', /cannot read files/],
    ['write a k="$hunter2"', /not a shell/],
    ['write a k="hunter2', /not closed/],
    ['list a k=v', /Too many/],
    ['kv put a k=hunter2', /"kv put" is not available in the console. Open the secret/],
    ['vault token lookup hunter2', /"token lookup" is not available.*lookup-self/],
    ['login hunter2', /"login" is not available/],
    ['token hunter2', /"token" is not available/],
    ['hunter2', /Unknown command/],
  ] as const) {
    assert.throws(
      () => parseCommand(line),
      (thrown: Error) => error.test(thrown.message) && !thrown.message.includes('hunter2'),
      line,
    );
  }
});

test('the transcript masks written values', () => {
  const line = 'write a password="x y"';
  assert.equal(maskedLine(line, parsed(line)), 'write a password=••••');
  assert.equal(maskedFailure('write a password=Tr0ub$dor'), 'write ••••');
  assert.equal(maskedFailure('vault kv put a password=x'), 'vault kv put ••••');
  assert.equal(maskedFailure('token lookup'), 'token lookup');
  assert.equal(maskedFailure('token  lookup hvs.a'), 'token lookup ••••');
  assert.equal(maskedFailure('token-hunter2'), '••••');
  assert.equal(maskedFailure('hvs.pasted'), '••••');
});

test('-field prints one value with all of its digits', () => {
  const body = '{"request_id":"1","data":{"data":{"n":12345678901234567891}}}';
  assert.deepEqual(outputOf(parsed('kv get -field=n a/b'), body, true), {
    kind: 'text',
    text: '12345678901234567891',
  });
  assert.throws(() => outputOf(parsed('read -field=n a/b'), body), /no field "n"/);
});

test("kv commands take -mount, and the spelling of Vault's console", () => {
  assert.deepEqual(parsed('kv list -mount=a'), parsed('kv list a/'));
  assert.deepEqual(parsed('kv-get a/b'), parsed('kv get -mount=a b'));
  assert.deepEqual(parsed('kv-get a/b -metadata'), parsed('kv metadata get a/b'));
});

test('a pasted line break matters only within quotes', () => {
  for (const text of ['write a k="x\ny"', "write a k='x\r", "write a k='x\ny'"])
    assert.ok(quotesLineBreak(text));
  assert.ok(!quotesLineBreak('write a \\\n  k="x" \\\r\n  m=y\n'));
});
