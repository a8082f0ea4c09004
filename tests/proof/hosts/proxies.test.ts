/** Real proxies terminate TLS in front of a server, with the settings of docs/operating.md. Each has a loopback address of its own. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { certify, chainPem, type TestCertificate } from '@holdfast/core/base/x509/testing/authority';
import { type Answer, callApi } from '../../../tools/cluster/api.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { needNginx, needPrograms, needTraefik } from '../../../tools/need.ts';

const CLIENT = '127.0.0.9';
const STRANGER = '127.0.0.8';

const root = await certify('CN=root', { authority: {} });
const issuing = await certify('CN=issuing', { issuer: root, authority: {} });
const shop = await certify('CN=shop', { issuer: root });
const branch = await certify('CN=branch', { issuer: issuing });
const admin = await certify('CN=admin', { issuer: root });
/** OpenSSL's `req -x509` makes such client certificates. */
const signsToo = await certify('CN=signs too', { issuer: root, authority: { logsIn: true } });

/** `write` puts a file into the test's folder, and returns its path. */
type ProxySetup = {
  readonly port: number;
  readonly backend: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
  readonly clientCaFile: string;
  write(name: string, text: string): string;
};

type Caller = {
  readonly shows?: readonly TestCertificate[];
  readonly from?: string;
  readonly headers?: Record<string, string>;
};

/** Returns a function that logs in through the proxy, with the role's name or the refusal as its result. */
async function behind(t: TestContext, header: string, command: (place: ProxySetup) => readonly string[]) {
  const listenerConfig = `
    x_forwarded_for_authorized_addrs   = "127.0.0.1"
    x_forwarded_for_reject_not_present = false
    x_forwarded_for_client_cert_header = "${header}"`;
  const site = await startSite(t, 'server', { listenerConfig, storage: 'inmem' });
  await site.must('POST', 'sys/auth/cert', { type: 'cert' });
  for (const name of ['shop', 'branch', 'admin']) {
    const role = { certificate: root.pem, allowed_common_names: name, token_bound_cidrs: CLIENT };
    await site.must('POST', `auth/cert/certs/${name}`, role);
  }
  const { tls, apiPort } = site.node;
  const workspace = new Workspace(t, 'proxy');
  const write = (name: string, text: string) => workspace.write(name, text);
  const port = await freePort();
  const place = {
    ...tls,
    port,
    backend: `127.0.0.1:${apiPort}`,
    clientCaFile: write('clients.pem', root.pem),
    write,
  };
  const call = (
    method: string,
    path: string,
    { shows = [], from = CLIENT, headers = {} }: Caller,
  ): Promise<Answer> => {
    const [own] = shows;
    const options = {
      address: `https://127.0.0.1:${port}`,
      caFile: tls.caFile,
      agent: new Agent({ ca: readFileSync(tls.caFile) }),
      localAddress: from,
      headers,
      ...(own && { shows: { cert: chainPem(...shows), key: own.keyPem } }),
    };
    return callApi(options, method, path);
  };
  await new Daemon(workspace, command(place)).start(
    async () => (await call('GET', 'sys/health', {})).status === 200,
  );
  return async (caller: Caller): Promise<string> => {
    const { status, json } = await call('POST', 'auth/cert/login', caller);
    return status === 200 ? json.auth.metadata.cert_name : `${status} ${json.errors}`;
  };
}

/** Checks that the client's identity and address are those that the proxy saw, whatever the client claims. */
async function checkClients(login: Awaited<ReturnType<typeof behind>>, header: string): Promise<void> {
  const forged = { [header]: Buffer.from(admin.der).toString('base64') };
  assert.equal(await login({ shows: [shop] }), 'shop');
  assert.equal(await login({ shows: [shop], headers: forged }), 'shop');
  assert.match(await login({ headers: forged }), /^400 .*certificate must be supplied/);
  assert.equal(await login({ shows: [shop], headers: { 'x-forwarded-for': STRANGER } }), 'shop');
  assert.match(
    await login({ shows: [shop], from: STRANGER, headers: { 'x-forwarded-for': CLIENT } }),
    /^403 /,
  );
}

function nginx(variable: string) {
  return ({ port, backend, certFile, keyFile, clientCaFile, write }: ProxySetup) => {
    const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (name) => `${name}_temp_path ${name};`,
    );
    const file = write(
      'nginx.conf',
      `daemon off; master_process off; pid nginx.pid; events {}
      http {
        access_log off; ${folders.join(' ')}
        server {
          listen 127.0.0.1:${port} ssl;
          ssl_certificate ${certFile}; ssl_certificate_key ${keyFile};
          ssl_client_certificate ${clientCaFile}; ssl_verify_client optional;
          location / {
            proxy_pass https://${backend};
            proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
            proxy_set_header X-Client-Cert ${variable};
          }
        }
      }`,
    );
    return [needNginx(), '-e', 'stderr', '-p', join(file, '..'), '-c', file];
  };
}

function haproxy(rule: string) {
  return ({ port, backend, certFile, keyFile, caFile, clientCaFile, write }: ProxySetup) => {
    needPrograms('haproxy');
    const pair = write('pair.pem', [certFile, keyFile].map((file) => readFileSync(file, 'utf8')).join('\n'));
    const text = `listen secrets
      mode http
      timeout connect 30s
      timeout client 60s
      timeout server 60s
      bind 127.0.0.1:${port} ssl crt ${pair} ca-file ${clientCaFile} verify optional
      option forwardfor
      http-request ${rule}
      server one ${backend} ssl ca-file ${caFile}\n`;
    return ['haproxy', '-db', '-f', write('haproxy.cfg', text)];
  };
}

function traefik({
  port,
  backend,
  certFile,
  keyFile,
  caFile,
  clientCaFile,
  write,
}: ProxySetup): readonly string[] {
  const routes = {
    http: {
      routers: {
        secrets: { rule: 'PathPrefix(`/`)', service: 'secrets', middlewares: ['certificate'], tls: {} },
      },
      middlewares: { certificate: { passTLSClientCert: { pem: true } } },
      services: { secrets: { loadBalancer: { servers: [{ url: `https://${backend}` }] } } },
    },
    tls: {
      stores: { default: { defaultCertificate: { certFile, keyFile } } },
      options: {
        default: { clientAuth: { caFiles: [clientCaFile], clientAuthType: 'VerifyClientCertIfGiven' } },
      },
    },
  };
  return [
    needTraefik(),
    '--global.checkNewVersion=false',
    '--global.sendAnonymousUsage=false',
    `--entryPoints.secrets.address=127.0.0.1:${port}`,
    `--serversTransport.rootCAs=${caFile}`,
    `--providers.file.filename=${write('traefik.yml', JSON.stringify(routes))}`,
  ];
}

test('nginx passes on the address and the escaped certificate', async (t) => {
  await checkClients(await behind(t, 'X-Client-Cert', nginx('$ssl_client_escaped_cert')), 'X-Client-Cert');
});

test("nginx's folded certificate is refused with the remedy", async (t) => {
  const login = await behind(t, 'X-Client-Cert', nginx('$ssl_client_cert'));
  assert.match(await login({ shows: [shop] }), /^400 .*use \$ssl_client_escaped_cert/);
});

test('HAProxy passes on the address, the certificate and its issuers', async (t) => {
  const rule = 'set-header X-Client-Cert %[ssl_c_der,base64],%[ssl_c_chain_der,base64]';
  const login = await behind(t, 'X-Client-Cert', haproxy(rule));
  await checkClients(login, 'X-Client-Cert');
  assert.equal(await login({ shows: [branch, issuing, root] }), 'branch');
});

test("where HAProxy adds to the client's header, a client cannot choose its identity", async (t) => {
  const login = await behind(t, 'Client-Cert', haproxy('add-header Client-Cert :%[ssl_c_der,base64]:'));
  assert.equal(await login({ shows: [shop] }), 'shop');
  const headers = { 'client-cert': `:${Buffer.from(admin.der).toString('base64')}:` };
  for (const shows of [[shop], []])
    assert.match(await login({ shows, headers }), /^400 .*the proxy must replace this header/);
});

test("where HAProxy appends to the client's line, a CA cannot choose its identity", async (t) => {
  const rule = 'set-header X-Client-Cert %[req.fhdr(X-Client-Cert)],%[ssl_c_der,base64]';
  const login = await behind(t, 'X-Client-Cert', haproxy(rule));
  assert.equal(await login({ shows: [shop] }), 'shop');
  const headers = { 'x-client-cert': Buffer.from(admin.der).toString('base64') };
  for (const shows of [[shop], [signsToo]])
    assert.match(await login({ shows, headers }), /^400 .*the proxy must replace this header/s);
});

test('Traefik passes on the address, the certificate and its issuers', async (t) => {
  const header = 'X-Forwarded-Tls-Client-Cert';
  const login = await behind(t, header, traefik);
  await checkClients(login, header);
  assert.equal(await login({ shows: [branch, issuing] }), 'branch');
});
