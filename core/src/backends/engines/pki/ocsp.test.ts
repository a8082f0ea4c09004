import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pemBlocks } from '@holdfast/api/pem';
import { EMPTY, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { element, INTEGER, SEQUENCE } from '../../../base/der.ts';
import { readCertificate } from '../../../base/x509/certificate.ts';
import type { Json } from '../../../model/logical/request.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { warmReads } from '../../../testing/reads.ts';
import { stage } from '../../../testing/stage.ts';

const SHA1 = element(SEQUENCE, element(0x06, Uint8Array.of(0x2b, 0x0e, 0x03, 0x02, 0x1a)));

test('an OCSP request reads no more with other issuers, and follows their changes', async () => {
  const { vault, env, call } = await stage();
  await call('update', 'sys/mounts/pki', { type: 'pki' });
  /** Generates a root, and returns a function that queries one of its certificates and returns the HTTP status. */
  const root = async (name: string) => {
    const body = { common_name: name, issuer_name: name, key_type: 'ec', ttl: '1h' };
    const { json } = await call('update', 'pki/root/generate/internal', body);
    const [block] = pemBlocks(String((json['data'] as Json)['certificate']));
    const issuer = readCertificate(fromBase64(block?.base64 ?? '') ?? EMPTY);
    assert.ok(issuer);
    const hashes = [issuer.subject, issuer.keyBits].map((part) =>
      element(0x04, env.crypto.digest('sha1', part)),
    );
    const id = element(SEQUENCE, SHA1, ...hashes, element(INTEGER, Uint8Array.of(5)));
    const req = toBase64(element(SEQUENCE, element(SEQUENCE, element(SEQUENCE, element(SEQUENCE, id)))));
    return async () =>
      (await vault.handle(testRequest({ operation: 'update', path: 'pki/ocsp', body: { req } }))).status;
  };
  const first = await root('first');
  const reads = await warmReads(env, first);
  for (let n = 0; n < 5; n++) await root(`other-${n}`);
  assert.equal(await warmReads(env, first), reads);

  // Without a default issuer, only the issuer that is asked for can answer.
  const last = await root('last');
  assert.equal(await first(), 200);
  await call('delete', 'pki/issuer/first');
  assert.deepEqual([await first(), await last()], [401, 200]);
});
