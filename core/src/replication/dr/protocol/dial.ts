/**
 * The client's side of the DR handshake: send a hello, receive a welcome or a refusal. A `Link` holds the addresses and
 * credentials for connecting to a primary.
 */
import type { Env, Signal } from '../../../base/env.ts';
import {
  type ClientProtocol,
  dial,
  handshakeOver,
  isUnknownAuthority,
  RefusedByPrimary,
  type Welcomed,
} from '../../link/dial.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import type { Connection, ReplicationNetwork } from '../../link/network.ts';
import { isSupportedPeer, unsupportedPeerText } from '../../link/program.ts';
import type { Link } from '../rows.ts';
import { ALPN_DR, DR_CODEC, type Frame, PROTOCOL_VERSION } from './frames.ts';
import type { Hello, Refuse, RefuseCode, Welcome } from './handshake.ts';

/** The primary's refusal of a connection. A fenced primary names its `successor`, the promoted cluster, if it knows it. */
export class DrRefusal extends RefusedByPrimary {
  readonly code: RefuseCode;
  readonly successor: Refuse['successor'];

  constructor(code: RefuseCode, message: string, successor?: Refuse['successor']) {
    super(message, code !== 'busy' && code !== 'fenced');
    this.code = code;
    this.successor = successor;
  }
}

/**
 * Whether `error` means that the peer does not know the link's current credentials. It may still know those from before a root
 * key rotation.
 */
export function isUnknownLink(error: unknown): boolean {
  return isUnknownAuthority(error) || (error instanceof DrRefusal && error.code === 'revoked');
}

export type Dialled = Welcomed<Frame, Welcome>;

/** Connects to the first of the primary's addresses that welcomes `hello`. Throws DrRefusal or Fault. */
export function dialPrimary(
  env: Env,
  network: ReplicationNetwork,
  link: Link,
  hello: Hello,
  signal: Signal,
  addresses?: readonly string[],
): Promise<Dialled> {
  return dial(env, network, link, protocolOf(hello), signal, addresses);
}

/** Runs the handshake of `dialPrimary` on a connection that is already open, and may or may not lead to the primary of `link`. */
export function greetOver(
  env: Env,
  link: Link,
  hello: Hello,
  connection: Connection,
  address: string,
  signal: Signal,
): Promise<Dialled> {
  return handshakeOver(env, link, protocolOf(hello), connection, address, signal);
}

/** Returns `link` with the addresses that its primary advertises. */
export function withAddressesOf(
  link: Link,
  advertised: Pick<Welcome, 'apiAddress' | 'clusterAddresses'> & {
    readonly successorsAt?: readonly string[];
  },
): Link {
  const knownAddresses = advertised.clusterAddresses
    .map(dialAddress)
    .filter((address) => address !== undefined);
  // A primary that has just started does not know its other secondaries' addresses yet.
  const successorsAt = advertised.successorsAt?.length ? advertised.successorsAt : link.successorsAt;
  return { ...link, knownAddresses, primaryApiAddress: advertised.apiAddress, successorsAt };
}

function protocolOf(hello: Hello): ClientProtocol<Frame, Welcome> {
  return {
    alpn: ALPN_DR,
    codec: DR_CODEC,
    hello: () => hello,
    welcomeIn(response) {
      if (response?.kind === 'refuse') throw new DrRefusal(response.code, response.text, response.successor);
      const welcome = expectFrame(response, 'welcome');
      // An older primary is still told of a promotion, and its welcome still shows that it serves.
      if (hello.purpose === 'announce') return welcome;
      if (!isSupportedPeer(welcome.abilities.features))
        throw new DrRefusal('version', unsupportedPeerText('primary', welcome.software));
      if (welcome.version !== PROTOCOL_VERSION)
        throw new DrRefusal('version', `the primary uses protocol version ${welcome.version}`);
      return welcome;
    },
  };
}
