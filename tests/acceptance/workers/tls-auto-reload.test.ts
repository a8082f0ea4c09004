import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { connect } from 'node:tls';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { until } from '../../../tools/cluster/node.ts';
import { startWithWorkers } from './server.ts';

test('with tls_auto_reload every worker shows a renewed certificate, without a signal', async (t) => {
  const listenerConfig = 'tls_auto_reload = true\ntls_auto_reload_interval = "5s"';
  const { node } = await startWithWorkers(t, { listenerConfig });
  const shownSerial = async () => {
    const socket = connect({ host: node.host, port: node.apiPort, ca: readFileSync(node.tls.caFile) });
    await once(socket, 'secureConnect');
    const { serialNumber } = socket.getPeerCertificate();
    socket.destroy();
    return serialNumber;
  };
  const { certFile } = await writeTlsFiles(node.folder, { authority: node.tls.authority });
  const { serialNumber } = new X509Certificate(readFileSync(certFile));
  await until('the reload', async () => (await shownSerial()) === serialNumber);
  for (const serial of await Promise.all([1, 2, 3, 4].map(shownSerial))) assert.equal(serial, serialNumber);
});
