import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { AwsCall } from '@holdfast/core/base/aws';
import { createScope } from '@holdfast/core/base/scope';
import { listening } from '../testing/proxies.ts';
import { callAws } from './call.ts';
import { destinationOf } from './endpoints.ts';
import { formOf } from './query.ts';

const CALL = {
  ...{ service: 'iam', action: 'CreateUser', parameters: { UserName: 'a b' }, region: 'eu-west-1' },
  keys: { accessKeyId: 'AKIATEST', secretAccessKey: 'secret', sessionToken: 'token' },
} as const satisfies Omit<AwsCall, 'endpoint'>;

async function served(t: TestContext, serve: (request: IncomingMessage, response: ServerResponse) => void) {
  const server = createServer(serve);
  const endpoint = `http://127.0.0.1:${await listening(t, server)}`;
  return { server, call: () => callAws({ ...CALL, endpoint }, createScope().signal) };
}

test('a call is a signed form, and its response is the result', async (t) => {
  const seen: string[] = [];
  const { call } = await served(t, async (request, response) => {
    seen.push(await text(request), request.headers.authorization ?? '');
    response.end('<CreateUserResponse><CreateUserResult><A>b</A></CreateUserResult></CreateUserResponse>');
  });
  assert.deepEqual(await call(), { A: 'b' });
  assert.equal(seen[0], 'Action=CreateUser&Version=2010-05-08&UserName=a+b');
  assert.match(seen[1] ?? '', /Credential=AKIATEST\/\d+\/eu-west-1\/iam\/aws4_request.*x-amz-security-token/);
});

test('lists are numbered as each service expects', () => {
  const tail = (form: string) => form.split('&').slice(2).join('&');
  const tags = { Tags: [{ Key: 'k', Value: '' }], None: [], Absent: undefined };
  assert.equal(tail(formOf('iam', 'TagUser', tags)), 'Tags.member.1.Key=k&Tags.member.1.Value=');
  assert.equal(tail(formOf('ec2', 'DescribeInstances', { InstanceId: ['i-1'] })), 'InstanceId.1=i-1');
});

test('a failure says whether the call may have had its effect', async (t) => {
  let reply: readonly [number, string] | undefined;
  const { call, server } = await served(t, (request, response) =>
    reply === undefined ? request.socket.destroy() : response.writeHead(reply[0]).end(reply[1]),
  );
  await assert.rejects(call(), { kind: 'lost' });
  for (const [status, code, kind] of [
    [404, 'NoSuchEntity', 'refused'],
    [403, 'AccessDenied', 'refused'],
    [403, 'InvalidClientTokenId', 'denied'],
    [400, 'Throttling', 'throttled'],
    [503, 'RequestLimitExceeded', 'throttled'],
    [409, 'ConcurrentModification', 'throttled'],
    [409, 'LimitExceeded', 'refused'],
    [400, 'RequestTimeout', 'lost'],
    [500, 'ServiceFailure', 'lost'],
  ] as const) {
    const message = '<Message>why The Canonical String has a token</Message>';
    reply = [status, `<ErrorResponse><Error><Code>${code}</Code>${message}</Error></ErrorResponse>`];
    await assert.rejects(call(), { kind, code, message: `${code}: why` });
  }
  reply = [200, 'a private page'];
  await assert.rejects(call(), { kind: 'lost', message: /status 200 with a response that is not from AWS$/ });
  server.close();
  await assert.rejects(call(), { kind: 'unreached' });
});

test('IAM has one endpoint in each partition, and the other services one in each region', () => {
  for (const [service, region, expected] of [
    ['iam', 'eu-west-1', 'iam.amazonaws.com us-east-1'],
    ['iam', 'us-gov-east-1', 'iam.us-gov.amazonaws.com us-gov-west-1'],
    ['iam', 'cn-northwest-1', 'iam.cn-north-1.amazonaws.com.cn cn-north-1'],
    ['sts', 'eu-west-1', 'sts.eu-west-1.amazonaws.com eu-west-1'],
    ['ec2', 'cn-north-1', 'ec2.cn-north-1.amazonaws.com.cn cn-north-1'],
  ] as const) {
    const found = destinationOf({ service, region, endpoint: '' });
    assert.equal(`${found.url.host} ${found.region}`, expected);
  }
  assert.throws(() => destinationOf({ service: 'sts', region: 'a.example/', endpoint: '' }), /region/);
  for (const endpoint of ['unix:///run/a', 'https://', 'https://user:password@host', 'http:///path'])
    assert.throws(() => destinationOf({ service: 'sts', region: 'us-east-1', endpoint }), /not a URL/);
});
