import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { loadConfig } from '../config/load.ts';
import { testCertificates } from '../http/testing/certificates.ts';
import { standbyFacts } from './standby-facts.ts';

test('the host reports a port in use, its certificates, and its disk', async () => {
  using files = await testCertificates();
  const folder = mkdtempSync(join(tmpdir(), 'standby-'));
  const other = createServer((socket) => socket.destroy());
  const port = await listenLocally(other);
  const facts = (certFile: string) => {
    const file = join(folder, 'server.hcl');
    writeFileSync(
      file,
      `storage "raft" { path = "${folder}" }
       listener "tcp" {
         address = "127.0.0.1:8200"
         cluster_address = "127.0.0.1:${port}"
         tls_cert_file = "${files.certFile}"
         tls_key_file = "${files.keyFile}"
       }
       cluster_addr = "https://127.0.0.1:${port}"
       api_addr = "https://127.0.0.1:8200"`,
    );
    const config = loadConfig([file], {});
    const listeners = config.listeners.map((one) => ({ ...one, tls: one.tls && { ...one.tls, certFile } }));
    return standbyFacts({ ...config, listeners });
  };
  const taken = await facts(files.certFile);
  const postgresql = join(folder, 'postgresql.hcl');
  writeFileSync(
    postgresql,
    `storage "postgresql" { connection_url = "postgres://vault@127.0.0.1/vault" }
     listener "tcp" {
       address = "127.0.0.1:8200"
       cluster_address = "127.0.0.1:${port}"
       tls_disable = true
     }
     cluster_addr = "https://127.0.0.1:${port}"
     api_addr = "http://127.0.0.1:8200"`,
  );
  // Its nodes listen there themselves, for the requests of standbys.
  const shared = await standbyFacts(loadConfig([postgresql], {}));
  assert.deepEqual(shared.clusterPorts, [{ address: `127.0.0.1:${port}`, problem: undefined }]);
  assert.match(taken.clusterPorts[0]?.problem ?? '', /another program/);
  assert.ok(Number(taken.certificates[0]?.validUntil) > Number(taken.certificates[0]?.validFrom));
  assert.ok(Number(taken.disk?.freeBytes) > 0);
  await new Promise((resolve) => other.close(resolve));
  const free = await facts(join(folder, 'none.pem'));
  assert.equal(free.clusterPorts[0]?.problem, undefined);
  assert.deepEqual(free.certificates, [{ listener: '127.0.0.1:8200', problem: 'ENOENT' }]);
  rmSync(folder, { recursive: true });
});
