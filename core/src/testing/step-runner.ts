/** Sends the requests of every-write.ts to a site in memory, which has the external systems that they need. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import type { OperationName } from '@holdfast/api';
import { MemoryDirectory } from '../backends/directory/testing/memory-directory.ts';
import { FakeAws } from '../base/testing/aws.ts';
import { certify, revocationList } from '../base/x509/testing/authority.ts';
import { testDevice } from '../model/audit/testing/device.ts';
import type { Request, Step } from '../requests/system/replication/testing/every-write.ts';
import { AclServer } from './backends/database.ts';
import type { Site, Sites } from './sites.ts';

const OPERATIONS: Readonly<Record<string, OperationName>> = {
  GET: 'read',
  LIST: 'list',
  POST: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};
/** Fields that differ between clusters, because each computes them itself. */
const VOLATILE = new Set(['modify_index', 'last_update_time', 'last_updated_time', 'expire_time']);

export async function stepRunner(sites: Sites) {
  const server = new AclServer();
  server.users
    .set('other', server.users.get('engine') ?? '')
    .set('rotated', '')
    .set('gone', '');
  const aws = new FakeAws(sites.env.clock);
  const [awsRoot] = ['root', 'new', 'gone'].map((name) => aws.addUser(name));
  const directories = new MemoryDirectory('rotated', 'gone', 'new', 'svc1', 'svc2', 'svc3', 'svc4');
  sites.outside = { ...sites.accounts, aws, databases: server, directories };
  const auditLines = new Map<string | undefined, number>();
  sites.openAuditDevice = async (_type, { file_path: file }) =>
    testDevice(async () => void auditLines.set(file, 1 + (auditLines.get(file) ?? 0)));
  const a = await sites.add('a');
  const ca = await certify('CN=ca', { authority: {} });
  const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const kept = new Map([
    ['awsKey', awsRoot?.accessKeyId ?? ''],
    ['awsSecret', awsRoot?.secretAccessKey ?? ''],
    ['ca', ca.pem],
    ['crl', (await revocationList(ca, [ca])).pem],
    ['publicKey', String(publicKey.export({ type: 'spki', format: 'pem' }))],
  ]);
  const filled = <T>(value: T): T =>
    JSON.parse(JSON.stringify(value), (_name, one) =>
      typeof one === 'string'
        ? one.replace(/(?<![\w$])\$([a-z]\w*)/g, (all, name) => kept.get(name) ?? all)
        : one,
    );
  const send = async (site: Site, request: Request) => {
    const { line, body, token } = filled(request);
    const [method = '', path = ''] = line.split(' ');
    const operation = OPERATIONS[method] ?? 'read';
    const wrapTtlMs = path === 'sys/wrapping/wrap' ? 60_000 : undefined;
    return { operation, path, answer: await site.send(operation, path, body, token, wrapTtlMs) };
  };
  const run = async (request: Request) => {
    const sent = await send(a, request);
    assert.ok(sent.answer.status < 300, `${request.line}: ${sent.answer.text('errors')}`);
    for (const [name, at] of Object.entries(request.keep ?? {})) kept.set(name, sent.answer.text(at));
    return sent;
  };
  const probe = async (site: Site, step: Step) => {
    const { answer } = await send(site, step.probe ?? { line: `GET ${nameOf(step)}` });
    const shown = (name: string, value: unknown) =>
      VOLATILE.has(name) || (name === 'ttl' && step.probe) ? undefined : value;
    return answer.status < 300 ? JSON.stringify(answer.at('data') ?? answer.at('keys'), shown) : 'refused';
  };
  const nameOf = (step: Step) => filled(step.name ?? step.line.split(' ')[1] ?? '');
  return { a, kept, auditLines, filled, send, run, probe, nameOf };
}
