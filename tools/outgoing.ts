/** Finds code that connects, resolves or decides TLS trust by itself, where `server/src/outside` does it for every client. */
import { codeOnly, type File } from './tidy.ts';

/** What only a client uses of Node's modules. */
const CLIENT_NAMES: Readonly<Record<string, RegExp>> = {
  net: /\b(?:connect|createConnection)\b/,
  tls: /\b(?:connect|createSecureContext|checkServerIdentity|getCACertificates|rootCertificates)\b/,
  http: /\b(?:request|get|Agent|globalAgent)\b/,
  https: /\b(?:request|get|Agent|globalAgent)\b/,
  http2: /\bconnect\b/,
  dgram: /\bcreateSocket\b/,
  dns: /\b(?:lookup|promises)\b/,
};

/** Clients that would dial by themselves, each with what gives it our connection or transport. */
const LIBRARIES: readonly (readonly [RegExp, RegExp])[] = [
  [/new pg\.(?:Client|Pool)\(/, /\bstream:/],
  [/\bcreate(?:Connection|Pool)\(/, /\bstream:/],
  [/\bcredentials\.create(?:Ssl|Insecure)\(/, /new Channel\(`unix:/],
  [/new Redis\(/, /\bConnector:/],
  [/new [A-Z0-9]+Client\(|\bdefaultProvider\(/, /\brequestHandler: sdkTransport\(|\bshortCalls\(/],
  [/new \w+Credential\(/, /\bhttpClient\b/],
  [/new GoogleAuth\(/, /\bfetchImplementation\b/],
];

const ELSEWHERE = /(?<![.\w])fetch\(|new (?:WebSocket|MetadataService)\(|new (?:TLS)?Socket\(\)/;

/** The files that may open connections themselves, with the reason. */
export const CONNECTS_ITSELF: Readonly<Record<string, string>> = {
  'server/src/outside/dial.ts': 'the dialler',
  'server/src/outside/trust.ts': 'the TLS settings',
  'server/src/outside/system-cas.ts': 'the CAs of the machine',
  'server/src/outside/request.ts': 'HTTP over the dialler',
  'server/src/outside/proxy.ts': 'CONNECT over the dialler',
  'server/src/process/udp.ts': 'UDP has no connection',
  'server/src/cluster/credentials.ts': "the cluster port trusts only the cluster's CA",
  'server/src/cluster/port.ts': 'the contexts of a server',
  'server/src/deploy/certificate-check.ts': 'a handshake in memory, without a connection',
  'server/src/http/tls.ts': 'it only checks that OpenSSL takes the files of a listener',
  'server/src/http/forward.ts': "a bounded pool, with the dialler's racingLookup",
  'server/src/raft/discovery/aws-region.ts': "the SDK's metadata client: one address, no TLS and no proxy",
  'server/src/storage/etcd/grpc.ts': 'HTTP/2 over a connection that it is given',
};

/** Returns the files of the server and the command line that open connections themselves. */
export function ownConnections(files: readonly File[]): readonly string[] {
  return files
    .filter(({ path }) => /^(?:server|cli)\/src\//.test(path) && !/\.test\.ts$|\/testing\//.test(path))
    .filter(({ text }) => usesNodeClient(text) || usesLibraryClient(codeOnly(text)))
    .map(({ path }) => path);
}

/** A module that is taken as a whole counts, whatever is used of it. */
function usesNodeClient(text: string): boolean {
  const imports = text.matchAll(
    /^import (?!type )([^;]+) from 'node:(\w+)|(?:import|getBuiltinModule|require)\([^)]*'node:(\w+)/gm,
  );
  return [...imports].some(([, names = '', imported, loaded]) => {
    const ofClient = CLIENT_NAMES[imported ?? loaded ?? ''];
    return (
      ofClient !== undefined && (!names.startsWith('{') || ofClient.test(names.replace(/\btype \w+/g, '')))
    );
  });
}

function usesLibraryClient(code: string): boolean {
  return ELSEWHERE.test(code) || LIBRARIES.some(([client, ours]) => client.test(code) && !ours.test(code));
}
