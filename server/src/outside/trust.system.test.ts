/** Every client that takes TLS settings, against the same certificates. The server ends each connection at its first bytes. */
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { pem } from '@holdfast/api/pem';
import type { DatabaseKind } from '@holdfast/core/base/databases';
import { certify, SERVER } from '@holdfast/core/base/x509/testing/authority';
import { callApi } from '../cluster/unwrap.ts';
import { parseDatabaseAddress } from '../config/database-address.ts';
import { discover } from '../raft/discovery/discover.ts';
import { call } from '../raft/join-calls.ts';
import { consulService } from '../registration/consul.ts';
import { configWith, NEVER, openSeal, stanza } from '../seal/testing/open-seal.ts';
import { endpointOf } from '../storage/etcd/endpoints.ts';
import { Connection } from '../storage/postgresql/connection.ts';
import { serverHome } from '../testing/server-process.ts';
import { sdkTransport } from './aws/transport.ts';
import { linkOperations } from './databases/links.ts';
import { createDirectories } from './directories/directories.ts';
import { httpOutside } from './http.ts';
import { keyPair } from './key-pair.ts';
import { filesBelow, readSystemCas } from './system-cas.ts';
import { listening, withVariables } from './testing/proxies.ts';

type Given = Readonly<
  Record<'ca' | 'cert' | 'key' | 'caFile' | 'certFile' | 'keyFile' | 'name' | 'at', string>
> & {
  readonly port: number;
  readonly write: (name: string, text: string) => string;
};

type Client = {
  readonly connect: (given: Given, t: TestContext) => Promise<unknown>;
  readonly lacks?: readonly ('name' | 'key')[];
  /** What the server does before the handshake. */
  readonly opening?: (socket: Socket) => Promise<unknown>;
};

const HOST = '127.0.0.1';
const until = Date.now() + 86_400_000;
const root = await certify('CN=root', { authority: {}, until });
const stranger = await certify('CN=stranger', { authority: {}, until });
const intermediate = await certify('CN=intermediate', { issuer: root, authority: {}, until });
const ofServer = { issuer: intermediate, usages: [SERVER], until };
const leaf = await certify('CN=leaf', { ...ofServer, ips: [HOST] });
const elsewhere = await certify('CN=elsewhere', { ...ofServer, dns: ['db.test'], ips: ['192.0.2.1'] });
const user = await certify('CN=user', { issuer: root, until });
const sec1 = createPrivateKey(user.keyPem).export({ type: 'sec1', format: 'der' }).toString('base64');

/** Protocol 10 with every capability of the lower word. */
const MYSQL_GREETING = Buffer.from(
  `\x0a8.0\0\x01\0\0\0saltsalt\0\xdf\xff\x21\x02${'\0'.repeat(14)}saltsaltsalt\0`,
  'latin1',
);

async function read(socket: Socket, bytes: number): Promise<void> {
  while (socket.read(bytes) === null) await once(socket, 'readable');
}

const postgresql = (socket: Socket) => read(socket, 8).then(() => socket.write('S'));

const database = (kind: DatabaseKind, url: string, { ca, cert, key, name }: Given) =>
  linkOperations.connect(1, {
    ...{ kind, url, username: 'u', password: 'p', overridesUrl: false, lifetimeMs: 0 },
    tls: { isRequired: true, ca, certificate: cert, key, serverName: name, skipsVerify: false },
  });

const CLIENTS: Readonly<Record<string, Client>> = {
  'HTTP of a mount': {
    lacks: ['name', 'key'],
    connect: ({ at, ca }) => httpOutside.http({ method: 'GET', url: `https://${at}`, caPem: ca }, NEVER),
  },
  S3: {
    lacks: ['name', 'key'],
    connect: ({ port, ca }) =>
      sdkTransport(ca).handle({
        method: 'GET',
        protocol: 'https:',
        hostname: HOST,
        port,
        path: '/',
        headers: {},
      }),
  },
  'activation of a secondary': {
    lacks: ['name'],
    connect({ at, caFile, cert, key }) {
      const access = {
        apiAddress: '',
        caFile,
        caPath: '',
        caCert: '',
        clientCertPem: cert,
        clientKeyPem: key,
      };
      return callApi(new URL(`https://${at}`), access, {
        method: 'GET',
        path: 'sys/health',
        token: undefined,
      });
    },
  },
  'Raft join': {
    connect({ at, caFile, certFile, keyFile, name }) {
      const files = { caCertFile: caFile, clientCertFile: certFile, clientKeyFile: keyFile };
      const tls = { ...files, serverName: name, caCert: '', clientCert: '', clientKey: '' };
      return call({ address: `https://${at}`, tls, path: 'sys/health', timeoutMs: 60_000 }, NEVER);
    },
  },
  'transit seal': {
    connect({ at, caFile, certFile, keyFile, name }, t) {
      const tls = {
        tls_ca_cert: caFile,
        tls_client_cert: certFile,
        tls_client_key: keyFile,
        tls_server_name: name,
      };
      return openSeal(
        t,
        stanza('transit', { address: `https://${at}`, mount_path: 't', key_name: 'k', ...tls }),
      ).wrap();
    },
  },
  Consul: {
    connect({ at, caFile, certFile, keyFile, name }) {
      const { registration } = configWith(`api_addr = "http://${at}"\nservice_registration "consul" {}`, {
        ...{ CONSUL_HTTP_ADDR: `https://${at}`, CONSUL_TLS_SERVER_NAME: name },
        ...{ CONSUL_CAPATH: dirname(caFile), CONSUL_CLIENT_CERT: certFile, CONSUL_CLIENT_KEY: keyFile },
      });
      assert.equal(registration?.type, 'consul');
      return consulService(registration).withdraw(NEVER);
    },
  },
  kubeconfig: {
    connect({ at, caFile, certFile, keyFile, name, write }) {
      const config = {
        'current-context': 'a',
        contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
        clusters: [
          { name: 'a', cluster: { server: at, 'certificate-authority': caFile, 'tls-server-name': name } },
        ],
        users: [{ name: 'a', user: { 'client-certificate': certFile, 'client-key': keyFile } }],
      };
      return discover(`provider=k8s kubeconfig="${write('config', JSON.stringify(config))}"`, NEVER, {});
    },
  },
  'etcd storage': {
    lacks: ['name'],
    async connect(given) {
      const endpoint = endpointOf({ kind: 'tcp', host: HOST, port: given.port, tls: true }, given);
      assert.ok('open' in endpoint);
      const socket = await endpoint.open(NEVER);
      await once(socket.end('PRI').resume(), 'close');
    },
  },
  'PostgreSQL storage': {
    lacks: ['name'],
    opening: postgresql,
    connect({ at, caFile, certFile, keyFile }) {
      const files = { PGSSLROOTCERT: caFile, PGSSLCERT: certFile, PGSSLKEY: keyFile };
      const address = parseDatabaseAddress(`postgres://u@${at}/d?sslmode=verify-full`, files);
      return new Connection(address).run('SELECT 1', [], 60_000);
    },
  },
  PostgreSQL: {
    opening: postgresql,
    connect: (given) => database('postgresql', `postgres://${given.at}/d?sslmode=verify-full`, given),
  },
  MySQL: {
    opening(socket) {
      socket.write(Buffer.concat([Buffer.of(MYSQL_GREETING.length, 0, 0, 0), MYSQL_GREETING]));
      return read(socket, 36);
    },
    connect: (given) => database('mysql', `tcp(${given.at})/d`, given),
  },
  Redis: { connect: (given) => database('redis', `redis://${given.at}`, given) },
  LDAP: {
    lacks: ['name'],
    connect({ at, ca, cert: certificate, key }) {
      const tls = {
        ca,
        certificate,
        key,
        skipsVerify: false,
        minVersion: 'tls12',
        maxVersion: 'tls13',
      } as const;
      const target = { urls: [`ldaps://${at}`], startTls: false, tls, connectMs: 60_000, requestMs: 60_000 };
      return createDirectories().session(target, NEVER, (session) => session.bindAnonymously());
    },
  },
};

const CASES = [
  { what: 'a root behind a damaged certificate', ca: pem('CERTIFICATE', 'AAAA') + root.pem, shown: leaf },
  { what: 'an intermediate', ca: intermediate.pem, shown: leaf },
  { what: "the server's own certificate", ca: leaf.pem, shown: leaf },
  { what: 'a server name', ca: root.pem, shown: elsewhere, name: 'db.test.', sni: 'db.test' },
  { what: 'an IP address as the server name', ca: root.pem, shown: elsewhere, name: '192.0.2.1' },
  { what: 'another CA', ca: stranger.pem, shown: leaf, refusal: /issuer|not trusted|self-signed/ },
  { what: 'another host', ca: root.pem, shown: elsewhere, refusal: /altnames/ },
  { what: 'another server name', ca: root.pem, shown: leaf, name: 'db.test', refusal: /altnames/ },
];

const asPasted = (text: string) => `\ufeff${text.replaceAll('\n', '\r\n  ')}`;

for (const [client, { connect, lacks = [], opening }] of Object.entries(CLIENTS)) {
  test(`${client} verifies its server and reads its PEM like every other client`, async (t) => {
    using home = serverHome();
    const write = (name: string, text: string) => home.write(name, text);
    const [cert, key] = [asPasted(user.pem), asPasted(pem('PRIVATE KEY', sec1))];
    for (const { what, ca, shown, name = '', sni = false, refusal } of CASES) {
      if (name !== '' && lacks.includes('name')) continue;
      const heard: unknown[] = [];
      const identity = { cert: shown.pem + intermediate.pem, key: shown.keyPem };
      const server = createTlsServer(
        { ...identity, ca: root.pem, requestCert: true, rejectUnauthorized: false },
        (socket) =>
          socket
            .on('error', () => undefined)
            .once('data', () => {
              heard.push(socket.authorized, socket.servername);
              socket.end(opening ? '' : 'HTTP/1.1 403 Forbidden\r\n\r\n');
            }),
      );
      const front = createServer(async (socket) => {
        await opening?.(socket);
        server.emit('connection', socket);
      });
      const port = await listening(t, front);
      const files = {
        caFile: write('ca', asPasted(ca)),
        certFile: write('cert', cert),
        keyFile: write('key', key),
      };
      const given = { ...files, ca: asPasted(ca), cert, key, name, port, at: `${HOST}:${port}`, write };
      const outcome = await connect(given, t).then(() => '', String);
      assert.deepEqual(heard, refusal ? [] : [!lacks.includes('key'), sni], `${what}: ${outcome}`);
      if (refusal) assert.match(outcome, refusal, what);
    }
  });
}

test('a key is read in each form that Go reads, and must be that of its certificate', () => {
  const encrypted = (['pkcs8', 'sec1'] as const).map((type) =>
    String(
      createPrivateKey(user.keyPem).export({
        type,
        format: 'pem',
        cipher: 'aes-128-cbc',
        passphrase: 'word',
      }),
    ),
  );
  for (const key of [
    pem('EC PARAMETERS', 'BggqhkjOPQMBBw==') + pem('EC PRIVATE KEY', sec1),
    user.keyPem.replaceAll('PRIVATE', 'RSA PRIVATE'),
    user.keyPem.replaceAll('PRIVATE', 'ECDSA PRIVATE'),
    user.keyPem.replaceAll('\n', ' '),
    user.keyPem.replace('\n', '\nComment: made-by-hand\n\n'),
    `Bag Attributes\n  friendlyName: a-b\n${user.pem}${user.keyPem}`,
    ...encrypted,
  ])
    assert.deepEqual(keyPair(key + (key.includes(user.pem) ? '' : user.pem), key, 'word'), {
      cert: user.pem,
      key: user.keyPem,
    });
  for (const key of encrypted) assert.throws(() => keyPair(user.pem, key), /is encrypted/);
  assert.throws(() => keyPair(user.pem, leaf.keyPem), /does not match/);
  assert.throws(() => keyPair(user.pem, user.pem), /any PEM data in the private key/);
});

test('SSL_CERT_DIR is a list of folders, and a CA path has subfolders', async () => {
  using home = serverHome();
  const folders = ['a', 'a/b'].map((name) => join(home.path, name));
  for (const folder of folders) mkdirSync(folder);
  const files = [home.write('a/b/any name', leaf.pem), home.write('a/ca', asPasted(intermediate.pem))];
  const found = await readSystemCas({
    SSL_CERT_FILE: home.write(
      'file',
      root.pem +
        stranger.pem.replaceAll('CERTIFICATE', 'TRUSTED CERTIFICATE') +
        Buffer.from(stranger.pem, 'utf16le').toString(),
    ),
    SSL_CERT_DIR: [join(home.path, 'none'), ...folders].join(':'),
  });
  assert.deepEqual(
    [root, intermediate, leaf, stranger].map((one) => found.includes(one.pem)),
    [true, true, true, false],
  );
  assert.deepEqual(filesBelow(join(home.path, 'a')).toSorted(), files);
});

test("no variable of the server reaches a mount's PostgreSQL", async (t) => {
  const names = [
    'OPTIONS',
    'USER',
    'DATABASE',
    'PASSWORD',
    'APPNAME',
    'REPLICATION',
    'SSLNEGOTIATION',
    'CLIENT_ENCODING',
  ];
  withVariables(t, Object.fromEntries(names.map((name) => [`PG${name}`, 'of-the-server'])));
  const heard: string[] = [];
  const askPassword = Buffer.from('R\0\0\0\x08\0\0\0\x03');
  const server = createServer((socket) =>
    socket.on('data', (bytes) =>
      heard.push(String(bytes)) === 1 ? socket.write(askPassword) : socket.destroy(),
    ),
  );
  const url = `postgres://${HOST}:${await listening(t, server)}?sslmode=disable`;
  const tls = { isRequired: false, ca: '', certificate: '', key: '', serverName: '', skipsVerify: false };
  const login = { username: '', password: '', overridesUrl: false, tls, lifetimeMs: 0 };
  await assert.rejects(linkOperations.connect(1, { kind: 'postgresql', url, ...login }));
  assert.equal(heard.length, 2);
  assert.doesNotMatch(heard.join(), /of-the-server/);
});
