/** Fuzz targets for every parser of untrusted input. */

import { flags } from '../../../cli/src/flags/flag.ts';
import { FlagError, parseFlags } from '../../../cli/src/flags/parse.ts';
import { fromVault } from '../../../core/src/backends/engines/transit/vault-policy.ts';
import { HclError } from '../../../core/src/base/hcl/ast.ts';
import { parseHcl } from '../../../core/src/base/hcl/parse.ts';
import {
  JSON_BODY_LIMITS,
  JSON_FREE_FORM_LIMITS,
  type JsonLimits,
  parseJsonBody,
  parseJsonExact,
} from '../../../core/src/base/json.ts';
import { runSync } from '../../../core/src/base/pace.ts';
import { Fault, Refusal } from '../../../core/src/base/refusal.ts';
import { strictBase64 } from '../../../core/src/base/strict-base64.ts';
import { parseDuration } from '../../../core/src/base/time.ts';
import { compileAcl } from '../../../core/src/model/policy/compile.ts';
import { parsePolicy } from '../../../core/src/model/policy/policy.ts';
import { parseJwt } from '../../../core/src/model/wrapping/jwt.ts';
import { DR_CODEC } from '../../../core/src/replication/dr/protocol/frames.ts';
import { MalformedFrame } from '../../../core/src/replication/link/frames/wire.ts';
import { decodeRecord, encodeRecord } from '../../../core/src/storage/ledger/wal/record.ts';
import { canonicalPath, readQuery, readTarget } from '../../../server/src/http/path.ts';
import { readProxyHeader } from '../../../server/src/http/proxy-header.ts';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { EVENT_FILTER } from './event-filter.ts';
import { PLUGIN_TARGETS } from './plugins.ts';
import { frameSeeds, largeFrames, largeRecords, recordSeeds } from './seeds.ts';
import { latin1, repeated, seed, type Target, utf8Text } from './target.ts';
import { VAULT_TARGETS } from './vault-storage.ts';

const refusal = (failure: unknown): boolean => failure instanceof Refusal && failure.status < 500;

const POLICY =
  'path "secret/data/{{identity.entity.name}}/+/x*" {\n  capabilities = ["read", "list"]\n  allowed_parameters = { "a" = ["b", "c*"] }\n  min_wrapping_ttl = "1s"\n}\n';
const CONFIG =
  'storage "raft" {\n  path = "/x" # y\n}\nlistener "tcp" {\n  address = "0.0.0.0:8200" /* c */\n  list = [1, 2.5, true,]\n  text = <<EOF\na\nEOF\n}\n';

const CLI_FLAGS = flags({
  format: { kind: 'string', usage: '' },
  field: { kind: 'string', usage: '' },
  force: { kind: 'bool', usage: '' },
  ttl: { kind: 'duration', usage: '' },
  n: { kind: 'int', usage: '' },
  meta: { kind: 'map', usage: '' },
  list: { kind: 'list', usage: '' },
});

/** The smallest keys in Vault's format: symmetric, elliptic curve, and RSA with numbers that form no valid key. */
const TRANSIT_BACKUPS: readonly string[] = [
  '{"policy":{"name":"a","type":0,"latest_version":1,"min_decryption_version":1,"keys":{"1":{"key":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=","hmac_key":"AAAA","time":"2026-01-01T00:00:00Z"}}}}',
  '{"policy":{"type":1,"latest_version":1,"keys":{"1":{"ec_x":48439561293906451759052585252797914202762949526041747995844080717082404635286,"ec_y":36134250956749795798585127919587881956611106672985015071877198253568414405109,"ec_d":1,"time":""}}}}',
  '{"policy":{"type":3,"latest_version":1,"keys":{"1":{"rsa_key":{"N":15,"E":3,"D":3,"Primes":[3,5],"Precomputed":{"Dp":1,"Dq":3,"Qinv":2}}}}},"archived_keys":{"keys":[{},{}]}}',
];
const ENV = systemEnv();

const KIBIBYTE = 1024;
const MEBIBYTE = 1024 * KIBIBYTE;

function json(name: string, limits: JsonLimits): Target {
  const { containerFieldsMax } = limits;
  return {
    name,
    seeds: [
      '{"a":{"b":[1,2.5e3,null,true,"\\u00e9\\n"]}}',
      '[]',
      '{"__proto__":{"x":1},"k":12345678901234567890}',
    ].map(seed),
    dictionary: ['{"', '":', '[[[[', ']]]]', '\\u', '\\ud800', '1e400', '"a":', 'null', '\u2028', '-0'],
    run: (input) => parseJsonBody(input, limits),
    refuses: refusal,
    inputBytesMax: 64 * KIBIBYTE,
    large: [
      seed(
        JSON.stringify(
          Object.fromEntries(Array.from({ length: containerFieldsMax }, (_, i) => [`key-${i}`, i])),
        ),
      ),
      repeated(',1', 2 * containerFieldsMax, '[1', ']'),
      repeated(',1', MEBIBYTE, '[1', ']'),
      repeated('\\n', MEBIBYTE, '["', '"]'),
      repeated(' ', MEBIBYTE, '[', ']'),
    ],
  };
}

export const TARGETS: readonly Target[] = [
  json('json', JSON_BODY_LIMITS),
  json('json-document', JSON_FREE_FORM_LIMITS),
  {
    name: 'hcl',
    seeds: [CONFIG, POLICY, '{"path": {"a/*": {"capabilities": ["read"]}}}'].map(seed),
    dictionary: [
      '{',
      '}',
      '[',
      ']',
      '"',
      '= ',
      '<<EOF\n',
      '<<-X\n',
      'EOF\n',
      '${',
      '/*',
      '*/',
      '#',
      '//',
      '\\',
      'path "',
    ],
    run: (input) => parseHcl(utf8Text(input)),
    refuses: (failure) => failure instanceof HclError || refusal(failure),
    inputBytesMax: 64 * KIBIBYTE,
    large: [
      repeated(POLICY, 64 * KIBIBYTE),
      repeated('# \n', 64 * KIBIBYTE),
      repeated('E \n', 64 * KIBIBYTE, 'a = <<E\n', 'E\n'),
      repeated(',1', 64 * KIBIBYTE, 'a = [1', ']\n'),
    ],
  },
  {
    name: 'policy',
    seeds: [POLICY, 'path "*" { capabilities = ["deny"] }', 'path "a/+/b" { policy = "write" }'].map(seed),
    dictionary: [
      'path "',
      'capabilities',
      '["sudo"]',
      '+/',
      '*',
      '{{identity.',
      '}}',
      'denied_parameters',
      '"*" = []',
    ],
    run: (input) => {
      const acl = compileAcl(parsePolicy(utf8Text(input)).rules, undefined);
      for (const path of ['secret/data/a', 'a/b/b', 'sys/health', '', '/', 'a/'.repeat(200)]) {
        acl.decide({ operation: 'read', path, body: { a: 'b' }, wrapTtlMs: 5000 });
        acl.capabilities(path);
      }
      return acl;
    },
    refuses: (failure) => failure instanceof HclError || refusal(failure),
    inputBytesMax: 16 * KIBIBYTE,
    large: [
      repeated(POLICY, 64 * KIBIBYTE),
      repeated('+/', 64 * KIBIBYTE, 'path "', 'x" { capabilities = ["read"] }'),
    ],
  },
  {
    name: 'jwt',
    seeds: [
      'eyJhbGciOiJFUzUxMiIsInR5cCI6IkpXVCJ9.eyJhZGRyIjoiaHR0cDovL3giLCJleHAiOjEsImlhdCI6MSwianRpIjoieCIsInR5cGUiOiJ3cmFwcGluZyJ9.AAAA',
      'a.b.c',
    ].map(seed),
    dictionary: ['.', '..', 'eyJ', '=', 'bnVsbA', 'e30', 'W10'],
    run: (input) => parseJwt(latin1(input)),
    refuses: () => false,
    inputBytesMax: 16 * KIBIBYTE,
    large: [repeated('.', MEBIBYTE), repeated('A', MEBIBYTE, 'e30.', '.AA')],
  },
  {
    name: 'base64',
    seeds: ['', 'YQ==', 'YWI=', 'YWJj\r\nYWJj', ' Y W J j '].map(seed),
    dictionary: ['=', '==', '\n', '-', '_', '+/'],
    run: (input) => {
      const text = latin1(input);
      const found = strictBase64(text);
      if (typeof found !== 'number' && !Buffer.from(text, 'base64').equals(found)) {
        throw new Error('other bytes than those of the platform');
      }
      return found;
    },
    // It never throws: it reports where the text stops being base64.
    refuses: () => false,
    inputBytesMax: 4 * KIBIBYTE,
    large: ['A', '=', ' '].map((piece) => repeated(piece, MEBIBYTE)),
  },
  {
    name: 'transit-backup',
    seeds: TRANSIT_BACKUPS.map(seed),
    dictionary: [
      '"keys":',
      '"archived_keys":',
      '"type":',
      '"ec_d":',
      'null',
      '4000000000',
      '-1',
      '1e300',
      '{}',
      '[]',
    ],
    run: (input) => runSync(fromVault(ENV, parseJsonExact(utf8Text(input)), 'k')),
    refuses: (failure) => failure instanceof Refusal,
    inputBytesMax: 16 * KIBIBYTE,
    large: [
      repeated('{},', 256 * KIBIBYTE, '{"policy":{"type":0,"keys":{}},"archived_keys":{"keys":[', '{}]}}'),
      repeated('9', MEBIBYTE, '{"policy":{"type":1,"latest_version":1,"keys":{"1":{"ec_x":', '}}}}'),
    ],
  },
  {
    name: 'path',
    seeds: ['/v1/secret/data/a%20b?list=true&version=1', '/v1/sys/health?standbyok', '/ui/'].map(seed),
    dictionary: ['%2e', '%2f', '..', '//', '%00', '%', '\\', '?', '&', '=', '#', 'é', '%c3%28', '%ff'],
    run: (input) => {
      const text = latin1(input);
      const target = readTarget(text);
      // The result is canonical: parsing it again changes nothing, and it cannot traverse upward.
      if (target.path.split('/').some((part) => part === '.' || part === '..'))
        throw new Error(`climbs: ${target.path}`);
      canonicalPath(text.split('?', 1)[0] ?? '');
      readQuery(text.split('?')[1] ?? '');
      return target;
    },
    refuses: refusal,
    inputBytesMax: 8 * KIBIBYTE,
    large: ['a/', '%61', '%2e%2e/'].map((piece) => repeated(piece, 64 * KIBIBYTE, '/v1/')),
  },
  {
    name: 'proxy-header',
    seeds: [
      seed('PROXY TCP4 198.51.100.1 10.0.0.1 50010 8200\r\n'),
      seed('PROXY UNKNOWN\r\n'),
      Buffer.from('0d0a0d0a000d0a515549540a2111000cc63364010a000001c35a2008', 'hex'),
      Buffer.from(`0d0a0d0a000d0a515549540a21210024${'20'.repeat(36)}`, 'hex'),
    ],
    dictionary: ['PROXY TCP6 ', '::1', ' ', '\r\n', '65535'],
    run: (input) => readProxyHeader(Buffer.from(input)),
    // It never throws: it reports what it found.
    refuses: () => false,
    inputBytesMax: 8 * KIBIBYTE,
    large: [repeated('9', MEBIBYTE, 'PROXY TCP4 ')],
  },
  {
    name: 'duration',
    seeds: ['1h30m', '-5s', '1.5h', '768h', '90', '1d', '1µs', '.5s'].map(seed),
    dictionary: ['h', 'm', 's', 'ms', 'µs', 'ns', 'd', '.', '-', '+', '9'.repeat(400), 'e5'],
    run: (input) => {
      const value = parseDuration(utf8Text(input));
      if (value !== undefined && !Number.isFinite(value)) throw new Error(`not finite: ${value}`);
    },
    refuses: () => false,
    inputBytesMax: 4 * KIBIBYTE,
    large: ['9', '1h', '.'].map((piece) => repeated(piece, MEBIBYTE)),
  },
  {
    name: 'frame',
    seeds: frameSeeds(),
    dictionary: ['\u0000\u0000\u0000\u0000', '\u007f\u007f\u007f\u007f', 'shared/', 'local/'],
    run: (input) => {
      const frame = DR_CODEC.decode(input);
      // Large inputs only measure the cost of decoding.
      return input.length > 64 * KIBIBYTE ? frame : DR_CODEC.decode(DR_CODEC.encode(frame));
    },
    refuses: (failure) => failure instanceof MalformedFrame,
    inputBytesMax: 64 * KIBIBYTE,
    large: largeFrames(),
  },
  {
    name: 'log-record',
    seeds: recordSeeds(),
    dictionary: ['\u0000\u0000\u0000\u0000', 'shared/', 'local/', '\u007f\u007f'],
    run: (input) => {
      const record = decodeRecord(input);
      encodeRecord(record);
      return record;
    },
    refuses: (failure) => failure instanceof Fault || refusal(failure),
    inputBytesMax: 64 * KIBIBYTE,
    large: largeRecords(),
  },
  {
    name: 'cli-arguments',
    seeds: [
      '-format=json\0-field\0x\0-force\0path\0a=b',
      '--ttl=5m\0-id=\0--\0-x',
      '-n=3\0-meta=a=b\0-list=a\0-list=b',
    ].map(seed),
    dictionary: [
      '-',
      '--',
      '=',
      '-format',
      '-force',
      '-ttl',
      '-n',
      '-meta=',
      '\0',
      'true',
      '5m',
      '9'.repeat(30),
    ],
    run: (input) => parseFlags(CLI_FLAGS, utf8Text(input).split('\0'), {}),
    refuses: (failure) => failure instanceof FlagError,
    inputBytesMax: 8 * KIBIBYTE,
    large: ['-list=a\0', '-meta=a=b\0', 'path\0'].map((piece) => repeated(piece, 64 * KIBIBYTE)),
  },
  EVENT_FILTER,
  ...PLUGIN_TARGETS,
  ...VAULT_TARGETS,
];

/** Parts of URLs whose coverage counts. */
export const WATCHED: readonly string[] = [
  '/core/src/',
  '/server/src/audit/',
  '/server/src/http/',
  '/server/src/plugins/',
  '/server/src/snapshot/',
  '/api/src/protobuf',
  '/cli/src/flags/',
];
