/** Tests of the checker itself: it must complain when a cluster's data differs from the clients' history. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type TlsFiles, writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { listenLocally } from '../../tools/cluster/ports.ts';
import {
  checkExactLoss,
  checkNothingLost,
  type Failover,
  type ReadTarget,
  type StrandedReport,
} from './check.ts';
import { type Event, History } from './history.ts';
import { Tally } from './tally.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-check-'));
/** The data of the cluster that is read. */
const values = new Map<string, string>();
const tokens = new Set<string>();
let tls: TlsFiles;
let server: Server;
let site: ReadTarget;

before(async () => {
  tls = await writeTlsFiles(folder);
  const options = { cert: readFileSync(tls.certFile), key: readFileSync(tls.keyFile) };
  server = createServer(options, (request, response) => {
    const path = (request.url ?? '').replace('/v1/', '');
    const value = values.get(path.replace('secret/data/', ''));
    const status = path.startsWith('secret/data/')
      ? value === undefined
        ? 404
        : 200
      : tokens.has(String(request.headers['x-vault-token']))
        ? 200
        : 403;
    response.writeHead(status).end(JSON.stringify({ data: { data: { value } } }));
  });
  const port = await listenLocally(server);
  site = { rootToken: 'root', node: { address: `https://127.0.0.1:${port}`, tls } };
});

after(async () => {
  server.close();
  await once(server, 'close');
  rmSync(folder, { recursive: true });
});

const at = (index: number) => ({ place: 'a', after: index - 1, upTo: index });

/** Five puts at 11 to 15, a token at 16 and its revocation at 17, all acknowledged; a write that was refused. */
function told(): History {
  const history = new History();
  for (let index = 11; index <= 15; index++) {
    const subject = `run/${index}`;
    history.add({ kind: 'put', subject, value: `v${index}`, outcome: 'acknowledged', ...at(index) });
  }
  history.add({ kind: 'token', subject: 't', value: '', outcome: 'acknowledged', ...at(16) });
  history.add({ kind: 'revoke', subject: 't', value: '', outcome: 'acknowledged', ...at(17) });
  history.add({ kind: 'put', subject: 'run/refused', value: 'x', outcome: 'refused', place: 'a' });
  return history;
}

/** The cluster holds everything up to index `last`. */
function holdUpTo(last: number): void {
  values.clear();
  tokens.clear();
  for (let index = 11; index <= Math.min(last, 15); index++) values.set(`run/${index}`, `v${index}`);
  if (last === 16) tokens.add('t');
}

const checkAll = () => checkNothingLost({ tally: new Tally() }, site, told());

test("a cluster whose data matches the clients' history passes", async () => {
  holdUpTo(17);
  assert.equal(await checkAll(), 7);
});

test('a lost acknowledgement, a changed value, a refused write that was done and a revived token are noticed', async () => {
  holdUpTo(17);
  values.delete('run/13');
  await assert.rejects(checkAll(), /lost: run\/13/);
  values.set('run/13', 'other');
  await assert.rejects(checkAll(), /run\/13 has another value/);
  holdUpTo(17);
  values.set('run/refused', 'x');
  await assert.rejects(checkAll(), /refused and yet done: run\/refused/);
  holdUpTo(16);
  await assert.rejects(checkAll(), /a revoked token is valid again/);
});

test('a token that is gone although nobody revoked it is noticed', async () => {
  holdUpTo(17);
  const history = new History();
  history.add({ kind: 'token', subject: 'u', value: '', outcome: 'acknowledged', place: 'a' });
  await assert.rejects(checkNothingLost({ tally: new Tally() }, site, history), /a token is lost/);
});

/** A promotion at index 13: 14 to 17 are lost and listed. */
function failover(change: Partial<StrandedReport> = {}, promotion: Partial<object> = {}): Failover {
  const changes = [14, 15, 16, 17].map((index) => ({
    index,
    key: index <= 15 ? `shared/kv/versions/run/${index}/1` : `shared/tokens/${index}`,
    action: 'put',
  }));
  return {
    promotion: { last_index: 13, known_lost_records: 0, ...promotion },
    oldHead: 17,
    stranded: { id: 's', first: 14, last: 17, records: 4, complete: true, changes, ...change },
  };
}

async function loss(story: Failover, events: readonly Event[] = told().events): Promise<number> {
  const history = new History();
  for (const event of events) history.add(event);
  return checkExactLoss({ tally: new Tally() }, site, history, 'run', story);
}

test('a correct loss list passes', async () => {
  holdUpTo(13);
  // Two puts; the token is gone either way, because it was revoked.
  assert.equal(await loss(failover()), 2);
});

test('a loss list that omits a write is noticed', async () => {
  holdUpTo(13);
  const { stranded } = failover();
  assert.ok(stranded);
  const without = (index: number) => stranded.changes.filter((change) => change.index !== index);
  await assert.rejects(loss(failover({ changes: without(15) })), /lost and not listed: run\/15/);
  await assert.rejects(loss(failover({ changes: without(17) })), /does not tell what record 17 was/);
  await assert.rejects(
    loss(failover({ last: 16, records: 3, changes: without(17) })),
    /the truth is 14\.\.17/,
  );
  await assert.rejects(loss(failover({ complete: false })), /not complete/);
  await assert.rejects(loss({ ...failover(), stranded: undefined }), /without a stranded set/);
});

test('a loss list with an extra write is noticed', async () => {
  holdUpTo(13);
  values.set('run/14', 'v14');
  await assert.rejects(loss(failover()), /listed and not lost: run\/14/);
  holdUpTo(13);
  const { stranded } = failover();
  assert.ok(stranded);
  const more = [...stranded.changes, { index: 14, key: 'shared/kv/versions/run/nobody/1', action: 'put' }];
  await assert.rejects(loss(failover({ changes: more })), /listed, and nobody wrote it: run\/nobody/);
  await assert.rejects(loss(failover({}, { known_lost_records: 5 })), /reported 5 lost, the truth is 4/);
});

test('a loss that is not a suffix of the history is noticed', async () => {
  holdUpTo(13);
  values.delete('run/12');
  await assert.rejects(loss(failover()), /put at 12 is lost behind 13/);
  holdUpTo(14);
  await assert.rejects(loss(failover()), /put after 13 is there, beyond 13/);
});
