/** A minimal Node.js HTTPS server whose response has the size of a KV read. It is the baseline for request cost. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';

const [address = '', certFile = '', keyFile = ''] = process.argv.slice(2);
const { hostname, port } = new URL(address);
const body = Buffer.alloc(600, 'x');
const headers = {
  'content-type': 'application/json',
  'content-length': body.length,
  'cache-control': 'no-store',
};

createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, (_, response) => {
  response.writeHead(200, headers).end(body);
}).listen(Number(port), hostname);
