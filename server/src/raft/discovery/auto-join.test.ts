import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAutoJoin, parsePairs } from './auto-join.ts';
import { discoveredOrigin } from './discover.ts';

test('pairs are read with the quoting of go-discover', () => {
  for (const [text, pairs] of [
    ['', {}],
    ['a=1 b=x/y+z', { a: '1', b: 'x/y+z' }],
    ['  a = 1\n\tb= 2\r\n', { a: '1', b: '2' }],
    ['selector="app=vault, tier in (a, b)" empty=""', { selector: 'app=vault, tier in (a, b)', empty: '' }],
    [String.raw`"a key"="\"\\\t\x41\u00e9\101"`, { 'a key': '"\\\tAéA' }],
    ['zone=us-(west|east).* odd=a"b', { zone: 'us-(west|east).*', odd: 'a"b' }],
  ] as const) {
    assert.deepEqual(Object.fromEntries(parsePairs(text)), pairs, text);
  }
});

test('a syntax error names the pair and quotes nothing of it', () => {
  for (const [text, message] of [
    ['a=1 key=hunter hunter', 'pair 3 is not of the form key=value or key="value"'],
    ['key="hunter', 'pair 1 is not of the form key=value or key="value"'],
    ['a=1 key=', 'pair 2 is not of the form key=value or key="value"'],
    ['key=hunter= a=1', 'pair 1 has no value, or one with "=" that is not in double quotes'],
    ['region= key=hunter', 'pair 1 has no value, or one with "=" that is not in double quotes'],
    [String.raw`key="hunter\q"`, 'pair 1 has an invalid escape sequence'],
    ['key=hunter key=hunter', 'pair 2 repeats an earlier key'],
  ] as const) {
    assert.throws(() => parsePairs(text), { name: 'AutoJoinError', message }, text);
  }
});

test('a query has every setting of its provider, and ignores keys that resemble none', () => {
  assert.deepEqual(parseAutoJoin('provider=k8s namespace=vault comment=first'), {
    ...{ provider: 'k8s', namespace: 'vault', kubeconfig: '' },
    ...{ label_selector: '', field_selector: '', host_network: '' },
  });
});

test('a query that could never find a node is refused', () => {
  for (const [text, message] of [
    ['tag_key=a', /^no provider is given/],
    ['provider=mdns', /^provider "mdns" is not supported: .*"leader_api_addr"/],
    ['provider=constructor', /is not supported/],
    ['provider=k8s label_selecter=a', /^pair 2 has an unknown key; did you mean "label_selector"\?$/],
    ['provider=k8s host_network=maybe', /true or false/],
    ['provider=aws region=eu-west-1', /needs tag_key/],
    ['provider=aws tag_key=a tag_value=b service=ecs', /ecs is not supported: .*"leader_api_addr"/],
    ['provider=aws tag_key=a tag_value=b endpoint=localhost:4566', /endpoint must be a URL/],
    ['provider=aws tag_key=a tag_value=b secret_access_key=c', /both access_key_id and secret_access_key/],
    ['provider=gce project_name=a', /needs tag_value/],
    ['provider=gce tag_value=a label_key=b', /label_key and label_value/],
    ['provider=azure tag_name=a', /either tag_name and tag_value/],
    ['provider=azure tag_name=a tag_value=b resource_group=c vm_scale_set=d', /either tag_name/],
  ] as const) {
    assert.throws(() => parseAutoJoin(text), { name: 'AutoJoinError', message }, text);
  }
});

test('a discovered address gets the configured port unless it has its own', () => {
  assert.deepEqual(
    ['10.0.0.1', '10.0.0.1:8300', 'fd00::1', '[fd00::1]:8300'].map((found) =>
      discoveredOrigin(found, 'https', 8200),
    ),
    ['https://10.0.0.1:8200', 'https://10.0.0.1:8300', 'https://[fd00::1]:8200', 'https://[fd00::1]:8300'],
  );
});
