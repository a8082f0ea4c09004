/** An in-memory AWS account behind a socket, with scripted faults. It treats every request as coming from its root user. */
import { createServer, type RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { textAt } from '@holdfast/core/base/parsed';
import { FakeAws } from '@holdfast/core/base/testing/aws';
import { Faults } from '../../server/src/outside/testing/faults.ts';
import { listenLocally } from '../../tools/cluster/ports.ts';

export function awsError(status: number, Code: string) {
  return { status, body: xmlOf('ErrorResponse', { Error: { Code } }) };
}

export async function startIam() {
  const [aws, faults] = [new FakeAws(Date), new Faults()];
  const keys = aws.addUser('root');
  const serve: RequestListener = async (request, response) => {
    const { Action: action = '', ...parameters } = Object.fromEntries(
      new URLSearchParams(await text(request)),
    );
    const { status, body } = await aws
      .call({ service: 'iam', action, parameters, region: '', endpoint: '', keys })
      .then(
        (answer) => ({ status: 200, body: xmlOf(`${action}Response`, { [`${action}Result`]: answer }) }),
        (error: unknown) => awsError(400, textAt(error, 'code')),
      );
    response.writeHead(status).end(body);
  };
  const server = createServer(faults.http(serve));
  const endpoint = `http://127.0.0.1:${await listenLocally(server)}`;
  return {
    aws,
    faults,
    config: {
      access_key: keys.accessKeyId,
      secret_key: keys.secretAccessKey,
      iam_endpoint: endpoint,
      sts_endpoint: endpoint,
    },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

function xmlOf(name: string, value: unknown): string {
  if (Array.isArray(value)) return value.map((item) => xmlOf(name, item)).join('');
  const content =
    value instanceof Object
      ? Object.entries(value)
          .map((field) => xmlOf(...field))
          .join('')
      : value;
  return `<${name}>${content}</${name}>`;
}
