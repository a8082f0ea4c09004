/** Each listener, mount and audit setting of Vault and OpenBao meets the decision that peer-settings.ts records. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { messageOf } from '@holdfast/api/values';
import type { Json } from '@holdfast/core/model/logical/request';
import { type Site, Sites } from '@holdfast/core/testing/sites';
import { parseConfig } from '../../server/src/config/load.ts';
import { ROOT } from '../layers.ts';
import {
  AUDIT_DEVICE,
  type Decisions,
  MOUNT,
  namesIn,
  TCP_LISTENER,
  UNIX_LISTENER,
} from './peer-settings.ts';
import { knownFields, OPENBAO_FIELDS, VAULT_FIELDS } from './vault-fields.ts';

type Outcome = { readonly warnings?: string; readonly error?: string };

const TLS = { tls_cert_file: 'tls.pem', tls_key_file: 'key.pem' };
const PROXY = {
  x_forwarded_for_authorized_addrs: '10.0.0.1',
  x_forwarded_for_client_cert_header: 'Client-Cert',
};

/** The related settings that each setting requires. */
const COMPANIONS: Readonly<Record<string, Json>> = {
  tls_client_ca_file: { tls_require_and_verify_client_cert: true, tls_client_ca_file: 'ca.pem' },
  tls_require_and_verify_client_cert: { tls_client_ca_file: 'ca.pem' },
  tls_auto_reload_interval: { tls_auto_reload: true },
  'telemetry.metrics_path': { role: 'metrics_only' },
  proxy_protocol_authorized_addrs: {
    proxy_protocol_behavior: 'allow_authorized',
    proxy_protocol_authorized_addrs: '10.0.0.1',
  },
};

function nested(name: string, value: unknown): Json {
  const [outer = '', inner] = name.split('.');
  return { [outer]: inner === undefined ? value : { [inner]: value } };
}

async function check(
  { obeyed, warned, refused }: Decisions,
  attempt: (name: string, value: unknown) => Outcome | Promise<Outcome>,
): Promise<void> {
  const own = (name: string) => name.replace(/.*\./, '');
  for (const [file, examples] of Object.entries(obeyed)) {
    const source = readFileSync(join(ROOT, file), 'utf8');
    for (const [name, value] of Object.entries(examples)) {
      assert.ok(new RegExp(`\\b${own(name)}\\b`).test(source), `${file} does not set ${name}`);
      assert.deepEqual(await attempt(name, value), { warnings: '' }, name);
    }
  }
  for (const [name, value] of Object.entries(warned)) {
    const { warnings = '' } = await attempt(name, value);
    assert.match(warnings, new RegExp(`${own(name)}.* has no effect: `), name);
  }
  for (const [name, value] of Object.entries(refused)) {
    const { error = '' } = await attempt(name, value);
    assert.match(error, new RegExp(own(name)), name);
  }
}

function readListener(type: string, settings: Json) {
  const source = { storage: { inmem: {} }, listener: { [type]: settings } };
  const { listeners, warnings, unobeyed } = parseConfig(
    [{ file: 'c.json', text: JSON.stringify(source) }],
    {},
  );
  const taken = JSON.stringify(listeners, (key, value) => {
    if (['raw', 'place', 'places'].includes(key)) return undefined;
    return value instanceof Map ? [...value] : value;
  });
  return { taken, warnings: warnings.join('\n'), unobeyed };
}

function onListener(type: string, base: Json) {
  return (name: string, value: unknown): Outcome => {
    const before = { ...base, ...COMPANIONS[name] };
    try {
      const { taken, warnings, unobeyed } = readListener(type, { ...before, ...nested(name, value) });
      assert.equal(unobeyed, undefined, 'a new node does not start');
      assert.ok(warnings !== '' || taken !== readListener(type, before).taken, 'nothing has changed');
      return { warnings };
    } catch (error) {
      return { error: messageOf(error) };
    }
  };
}

async function outcomeOf(site: Site, path: string, body: Json): Promise<Outcome> {
  const answer = await site.send('update', path, body);
  await site.send('delete', path);
  return answer.status === 204 ? { warnings: answer.headerWarnings } : { error: answer.text('errors') };
}

test('each setting of a listener is obeyed, warned about or refused', async () => {
  await check(TCP_LISTENER, onListener('tcp', { ...TLS, ...PROXY }));
  await check(UNIX_LISTENER, onListener('unix', { address: '/run/api.sock' }));
});

test('a setting that another one leaves without effect is warned about, and a new node still starts', () => {
  const rows: readonly Json[] = [
    { tls_client_ca_file: 'ca.pem' },
    { tls_require_and_verify_client_cert: true, tls_disable: true },
    { tls_auto_reload: true, tls_disable: true },
    { tls_auto_reload_interval: '1m' },
    { tls_auto_reload_interval: '1s', tls_auto_reload: true },
    { tls_cipher_suites: 'TLS_AES_256_GCM_SHA384' },
    { max_json_depth: 300 },
    { max_json_token: -1 },
    { proxy_protocol_authorized_addrs: '10.0.0.1', proxy_protocol_behavior: 'use_always' },
    { x_forwarded_for_hop_skips: 1 },
    { x_forwarded_for_reject_not_present: true },
    { x_forwarded_for_reject_not_authorized: true },
    { x_forwarded_for_client_cert_decoders: ['PEM'] },
    { x_forwarded_for_client_cert_decoders: ['Apache'], ...PROXY },
    { x_forwarded_for_client_cert_keep_not_forwarded: true },
    { telemetry: { metrics_path: '/metrics' } },
    { telemetry: { metrics_only: true, disallow_metrics: true } },
  ];
  assert.throws(() => readListener('tcp', { ...TLS, tls_auto_reload: 'sometimes' }), /must be true or false/);
  for (const row of rows) {
    const { warnings, unobeyed } = readListener('tcp', { ...TLS, ...row });
    assert.match(warnings, new RegExp(`^[^\n]*"${Object.keys(row)[0]}"[^\n]*$`));
    assert.equal(unobeyed, undefined);
  }
});

test('each setting of a mount is obeyed, warned about or refused', async () => {
  const site = await new Sites().add('a');
  await check(MOUNT, (name, value) =>
    outcomeOf(site, 'sys/auth/a', { type: 'userpass', ...nested(name, value) }),
  );
});

test("each field with which a peer's server enables or tunes a mount has a decision", () => {
  const declared = [VAULT_FIELDS, OPENBAO_FIELDS]
    .flatMap(knownFields)
    .filter(({ backend, path }) => backend === 'sys' && /^(?:mounts|auth)\//.test(path))
    .flatMap(({ names }) => names);
  assert.ok(declared.includes('seal_wrap'));
  assert.deepEqual(
    declared.filter((name) => !namesIn(MOUNT).includes(name)),
    [],
    'a setting of Vault or OpenBao is obeyed, warned about or refused: record the decision in tools/coverage/peer-settings.ts',
  );
});

test('each option of an audit device is obeyed, warned about or refused', async () => {
  const sites = new Sites();
  const done = async () => undefined;
  sites.openAuditDevice = async () => ({ write: done, reopen: done, close: done });
  const site = await sites.add('a');
  for (const [type, decisions] of Object.entries(AUDIT_DEVICE))
    await check(decisions, (name, value) =>
      outcomeOf(site, 'sys/audit/a', { type, options: { [name]: value } }),
    );
  const text = 'storage "inmem" {}\nlistener "tcp" { tls_disable = true }\naudit "file" "a" {}';
  assert.throws(() => parseConfig([{ file: 'c.hcl', text }], {}), /"audit" is not supported/);
});
