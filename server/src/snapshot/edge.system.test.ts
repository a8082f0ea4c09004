import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { EMPTY } from '@holdfast/core/base/bytes';
import { Refusal } from '@holdfast/core/base/refusal';
import type { Archive } from '@holdfast/core/storage/archive/archive';
import { exchange, OK, openEdge, RawClient } from '../http/testing/edge.ts';
import { inspectSnapshot } from './inspect.ts';

const SAMPLE = readFileSync(new URL('testing/format-1.snap', import.meta.url));
const PLACE = '/v1/sys/storage/raft/snapshot';

test('a snapshot may be larger and slower than any other body, and is not held as a whole', async () => {
  let state = 0;
  await using edge = await openEdge({
    settings: { http_read_timeout: '100ms', max_request_size: 1000 },
    async handle(request) {
      assert.deepEqual({ ...request.body }, {});
      await request.upload?.read(async (parts) => {
        for await (const part of parts) state += part.length;
      });
      return OK;
    },
  });
  using slow = new RawClient(edge.port);
  slow.send([`POST ${PLACE}-force HTTP/1.1`, 'Host: x', `Content-Length: ${SAMPLE.length}`, '']);
  slow.socket.write(SAMPLE.subarray(0, 5000));
  // An ordinary body of the same age is cut meanwhile.
  using other = new RawClient(edge.port);
  other.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Content-Length: 10', ''], '{');
  await other.ended();
  slow.socket.write(SAMPLE.subarray(5000));
  assert.equal((await slow.answer())?.status, 200);
  assert.ok(state > 10_000);
});

test('a client that disconnects in the middle of its snapshot ends the restore', async () => {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  await using edge = await openEdge({
    handle: async (request) => {
      await request.upload
        ?.read(async (parts) => {
          for await (const _ of parts);
        })
        .catch(resolve);
      return OK;
    },
  });
  const client = new RawClient(edge.port);
  client.send([`POST ${PLACE} HTTP/1.1`, 'Host: x', `Content-Length: ${SAMPLE.length}`, '']);
  client.socket.write(SAMPLE.subarray(0, 5000), () => client.socket.destroy());
  assert.match(String(await promise), /closed the connection/);
});

test('a path that only resembles that of a snapshot has the time limit of any other', async () => {
  await using edge = await openEdge({ settings: { http_read_timeout: '100ms' } });
  using client = new RawClient(edge.port);
  client.send([`POST ${PLACE}/ HTTP/1.1`, 'Host: x', 'Content-Length: 10', ''], '{');
  assert.equal((await client.answer())?.status, 408);
});

test('a request behind a refused body does not run', async () => {
  await using edge = await openEdge({ settings: { max_request_size: 1 } });
  using client = new RawClient(edge.port);
  client.socket.allowHalfOpen = true;
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Content-Length: 2', '']);
  assert.equal((await client.answer())?.status, 413);
  client.socket.end('{}DELETE /v1/behind HTTP/1.1\r\nHost: x\r\n\r\n');
  await client.ended();
  await exchange(edge.port, 'GET', '/v1/next');
  assert.deepEqual(
    edge.requests.map(({ path }) => path),
    ['next'],
  );
});

test('a snapshot is not written to its end for a client that has left', async () => {
  const ended = Promise.withResolvers<number>();
  async function* state(): Archive['state'] {
    let left = 100;
    try {
      client.socket.destroy();
      while (edge.front.inFlight() > 0) await new Promise((resolve) => setImmediate(resolve));
      for (; left > 0; left--) yield new Uint8Array(1000);
    } finally {
      ended.resolve(left);
    }
  }
  await using edge = await answerWith(state());
  using client = new RawClient(edge.port);
  client.send([`GET ${PLACE} HTTP/1.1`, 'Host: x', '']);
  assert.equal(await ended.promise, 100);
});

function answerWith(state: AsyncIterable<Uint8Array>) {
  const archive: Archive = {
    state,
    summary: () => ({ index: 1, term: 1 }),
    seal: (sums) => sums,
  };
  return openEdge({
    handle: async () => ({
      status: 200,
      headers: { 'content-type': 'application/gzip' },
      body: EMPTY,
      archive,
    }),
  });
}

test('a snapshot is sent whole with its length, and an earlier failure gets an error response with its reason', async () => {
  await using edge = await answerWith(
    (async function* () {
      yield new Uint8Array(100_000);
    })(),
  );
  const got = await exchange(edge.port, 'GET', PLACE);
  const file = Buffer.from(got?.body ?? '', 'latin1');
  assert.deepEqual([got?.status, got?.headers['content-type']], [200, 'application/gzip']);
  assert.equal(got?.headers['content-length'], String(file.length));
  const parts = async function* () {
    yield file;
  };
  assert.equal((await inspectSnapshot(parts())).Size, 100_000);
  await using failing = await answerWith(
    (async function* () {
      yield gzipSync('begin');
      throw new Refusal(503, 'take it later');
    })(),
  );
  const refused = await exchange(failing.port, 'GET', PLACE);
  assert.deepEqual([refused?.status, refused?.body], [503, '{"errors":["take it later"]}\n']);
});
