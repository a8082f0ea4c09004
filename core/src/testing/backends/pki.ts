/** A node with the engine at `pki/`, a root "root" and a role "web". Node and @peculiar/x509 parse its responses. */
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import type { OperationName } from '@holdfast/api';
import { X509Crl } from '@peculiar/x509';
import { pkiBackend } from '../../backends/engines/pki/backend.ts';
import type { AcmeValidation } from '../../base/outside.ts';
import { unreachableOutside } from '../../base/testing/outside.ts';
import type { AnyJson } from '../../model/logical/testing/request.ts';
import { type RequestOptions, systemNode } from '../../requests/system/testing/system-node.ts';

export const HOUR_MS = 3_600_000;
export const EC = { key_type: 'ec' };
export const WEB = { ...EC, allowed_domains: 'example.com', allow_subdomains: true, ttl: '24h' };

export async function pkiWorld(validation?: AcmeValidation) {
  const node = await systemNode({}, pkiBackend.routes, {
    outside: { ...unreachableOutside, ...(validation && { validation }) },
  });
  const { rootToken: token } = await node.open();
  /** A path is relative to the mount, unless it begins with a slash. */
  const ask = (
    operation: OperationName,
    path: string,
    asked: RequestOptions = {},
  ): Promise<{ status: number; body: AnyJson }> =>
    node.ask(operation, path.startsWith('/') ? path.slice(1) : `pki/${path}`, { token, ...asked });
  const must =
    (operation: OperationName) =>
    async (path: string, body: object = {}): Promise<AnyJson> => {
      const answer = await ask(operation, path, { body: { ...body } });
      assert.ok(answer.status < 300, `${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
      return answer.body.data ?? answer.body;
    };
  const [read, write] = [must('read'), must('update')];
  await write('/sys/mounts/pki', {
    type: 'pki',
    config: { max_lease_ttl: '87600h', passthrough_request_headers: ['If-Modified-Since'] },
  });
  const root = await write('root/generate/exported', {
    ...EC,
    common_name: 'Root CA',
    issuer_name: 'root',
    ttl: '8760h',
  });
  await write('roles/web', WEB);
  return {
    node,
    clock: node.env.clock,
    root,
    ask,
    read,
    write,
    patch: must('patch'),
    remove: must('delete'),
    list: async (path: string, query = {}): Promise<readonly string[]> =>
      (await ask('list', `${path}/`, { query })).body.data?.keys ?? [],
    issue: (body: object = {}, path = 'issue/web') => write(path, { common_name: 'a.example.com', ...body }),
    csr: async (body: object = {}): Promise<string> =>
      (await write('intermediate/generate/internal', { ...EC, common_name: 'a.example.com', ...body })).csr,
    async refuses(path: string, body: object, why: RegExp): Promise<void> {
      const answer = await ask('update', path, { body: { ...body } });
      assert.equal(answer.status, 400, `${path} ${JSON.stringify(body).slice(0, 200)}`);
      assert.match(answer.body.errors[0], why);
    },
  };
}

export const parsed = ({ certificate }: { certificate: string }) => new X509Certificate(certificate);

/** Returns the serial numbers, with colons, of a CRL in PEM or base64. */
export function serialsOn(crl: string): readonly string[] {
  return new X509Crl(crl).entries.map(({ serialNumber }) => serialNumber.replace(/..(?!$)/g, '$&:'));
}

export function numberOf(crl: string): bigint {
  const value = Buffer.from(new X509Crl(crl).getExtension('2.5.29.20')?.value ?? new ArrayBuffer(0));
  return BigInt(`0x${value.subarray(2).toString('hex')}`);
}
