/**
 * Address templates of Vault's configuration, which pick an address of this host: `{{ GetPrivateIP }}`, or a pipeline such as
 * `{{ GetAllInterfaces | include "name" "^eth" | attr "address" }}`.
 */
import { readFileSync } from 'node:fs';
import { BlockList, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { didYouMean } from '@holdfast/api/suggest';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import { addressIn, parseAddressSet } from './address.ts';

/** One address of an interface that is up. */
export type HostAddress = {
  readonly name: string;
  readonly address: string;
  readonly maskBits: number;
  readonly hasDefaultRoute: boolean;
};

type Addresses = readonly HostAddress[];
type Test = (one: HostAddress) => boolean;
type Order = (a: HostAddress, b: HostAddress) => number;
type Table<T> = Readonly<Record<string, T>>;

/** A template function. It takes the remaining addresses and `count` arguments. */
type Step = {
  readonly count: number;
  readonly run: (remaining: Addresses, first: string, second: string) => Addresses | string;
};

const RFC_1918 = '10.0.0.0/8|172.16.0.0/12|192.168.0.0/16';
const PRIVATE = `${RFC_1918}|100.64.0.0/10|198.18.0.0/15|fc00::/7`;
const LOOPBACK = '127.0.0.0/8|::1';
const LINK_LOCAL = '169.254.0.0/16|fe80::/10';

const RFCS: Table<string> = {
  1918: RFC_1918,
  3927: '169.254.0.0/16',
  4193: 'fc00::/7',
  6598: '100.64.0.0/10',
  6890: `${PRIVATE}|${LOOPBACK}|${LINK_LOCAL}`,
};

const isPrivate: Test = (one) => within(PRIVATE)(one);
const isForwardable: Test = (one) => !within(`${LOOPBACK}|${LINK_LOCAL}`)(one);
const isPublic: Test = (one) => isForwardable(one) && !isPrivate(one);
const isVersion4: Test = ({ address }) => isIPv4(address);

const TYPES: Table<Test> = { ip: () => true, ipv4: isVersion4, ipv6: (one) => !isVersion4(one) };

const FLAGS: Table<Test> = {
  up: () => true,
  down: () => false,
  forwardable: isForwardable,
  'global unicast': isForwardable,
  loopback: (one) => within(LOOPBACK)(one),
  'link-local unicast': (one) => within(LINK_LOCAL)(one),
};

/**
 * The selectors of `include` and `exclude`. In a list separated by `|`, an address must match every flag, but only one of the
 * types, networks, RFCs or sizes.
 */
const SELECTORS: Table<(value: string) => Test> = {
  address: (value) => (one) => pattern(value).test(one.address),
  name: (value) => (one) => pattern(value).test(one.name),
  network: within,
  flag: flagged,
  flags: flagged,
  rfc: ofRfc,
  rfcs: ofRfc,
  size: (value) => (one) => value.split('|').map(parseInteger).includes(one.maskBits),
  type: (value) => (one) => lookUpAll(TYPES, 'type', value).some((test) => test(one)),
};

const ORDERS: Table<Order> = {
  address: (a, b) => before(isVersion4)(a, b) || compare(sortable(a.address), sortable(b.address)),
  default: before((one) => one.hasDefaultRoute),
  name: (a, b) => compare(a.name, b.name),
  private: before(isPrivate),
  size: (a, b) => a.maskBits - b.maskBits,
  type: before(isVersion4),
};

const ATTRIBUTES: Table<(one: HostAddress) => string> = {
  address: (one) => one.address,
  name: (one) => one.name,
};

const STEPS: Table<Step> = {
  GetAllInterfaces: { count: 0, run: (all) => all },
  GetDefaultInterfaces: { count: 0, run: (all) => all.filter((one) => one.hasDefaultRoute) },
  GetPrivateInterfaces: { count: 0, run: (all) => sorted(all.filter(isPrivate), 'default,type,size') },
  GetPublicInterfaces: { count: 0, run: (all) => sorted(all.filter(isPublic), 'default,type,size') },
  GetPrivateIP: { count: 0, run: (all) => best(all.filter(isPrivate)) },
  GetPublicIP: { count: 0, run: (all) => best(all.filter(isPublic)) },
  GetInterfaceIP: { count: 1, run: (all, name) => best(ofInterface(all, name)) },
  include: { count: 2, run: (remaining, selector, value) => remaining.filter(selected(selector, value)) },
  exclude: {
    count: 2,
    run: (remaining, selector, value) => remaining.filter((one) => !selected(selector, value)(one)),
  },
  sort: { count: 1, run: sorted },
  unique: { count: 1, run: unique },
  limit: { count: 1, run: (remaining, count) => remaining.slice(0, parseInteger(count)) },
  offset: { count: 1, run: (remaining, count) => remaining.slice(parseInteger(count)) },
  attr: { count: 1, run: (remaining, name) => attributes(remaining, name)[0] ?? '' },
  join: { count: 2, run: (remaining, name, separator) => attributes(remaining, name).join(separator) },
};

/** Expands each template in `text`. Throws Error with a message for the operator if a template is invalid or finds no address. */
export function fillAddressTemplate(text: string, host: () => Addresses = hostAddresses): string {
  return text.replace(/\{\{-?\s*(.*?)\s*-?\}\}/g, (template, pipeline: string) => {
    let found: string;
    try {
      found = evaluate(pipeline, host());
    } catch (error) {
      throw new Error(`address template "${template}": ${messageOf(error)}`);
    }
    if (found === '') throw new Error(`no address found for "${template}"`);
    return found;
  });
}

function evaluate(pipeline: string, all: Addresses): string {
  let remaining: Addresses | string = all;
  for (const [name = '', ...args] of callsOf(pipeline)) {
    const { count, run } = lookUp(STEPS, 'function', name);
    if (args.length !== count) throw new Error(`${name} takes ${count} argument${count === 1 ? '' : 's'}`);
    if (typeof remaining === 'string')
      throw new Error(`${name} needs a list of interfaces, but got a string`);
    remaining = run(remaining, args[0] ?? '', args[1] ?? '');
  }
  if (typeof remaining !== 'string')
    throw new Error('it returns a list of interfaces; end it with | attr "address"');
  return remaining;
}

/** Splits a pipeline into calls, and each call into words. Strings are in double quotes or backticks, as in Go. */
function callsOf(pipeline: string): readonly (readonly string[])[] {
  const calls: string[][] = [[]];
  for (const [word, quoted, raw] of pipeline.matchAll(/"((?:[^"\\]|\\.)*)"|`([^`]*)`|\||[^\s|]+/g)) {
    if (word === '|') calls.push([]);
    else calls.at(-1)?.push(quoted?.replace(/\\(["\\])/g, '$1') ?? raw ?? word);
  }
  return calls;
}

function lookUp<T>(table: Table<T>, kind: string, name: string): T {
  const found = Object.hasOwn(table, name) ? table[name] : undefined;
  if (found !== undefined) return found;
  const names = Object.keys(table);
  throw new Error(
    `unknown ${kind} "${name}"${didYouMean(name, names) || `; use one of ${names.join(', ')}`}`,
  );
}

function lookUpAll<T>(table: Table<T>, kind: string, names: string): readonly T[] {
  return names.split('|').map((name) => lookUp(table, kind, name.trim().toLowerCase()));
}

function selected(selector: string, value: string): Test {
  return lookUp(SELECTORS, 'selector', selector.toLowerCase())(value);
}

function flagged(names: string): Test {
  return (one) => lookUpAll(FLAGS, 'flag', names).every((test) => test(one));
}

function ofRfc(numbers: string): Test {
  return within(lookUpAll(RFCS, 'RFC', numbers).join('|'));
}

function within(networks: string): Test {
  const set = parseAddressSet(networks.split('|'));
  if (!(set instanceof BlockList)) throw new Error(`"${set.wrong}" is not a CIDR range`);
  return ({ address }) => addressIn(set, address);
}

function pattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new Error(`"${text}" is not a regular expression`);
  }
}

function parseInteger(text: string): number {
  if (!/^[+-]?\d+$/.test(text)) throw new Error(`"${text}" is not a whole number`);
  return Number(text);
}

/** The addresses of an interface. The name is a pattern, but `eth0` must not find `veth0a1` while there is an `eth0`. */
function ofInterface(all: Addresses, name: string): Addresses {
  const exact = all.filter((one) => one.name === name);
  const named = exact.length > 0 ? exact : all.filter(selected('name', name));
  return named.filter((one) => isVersion4(one) || isForwardable(one));
}

function best(remaining: Addresses): string {
  return sorted(remaining, 'type,default')[0]?.address ?? '';
}

function sorted(remaining: Addresses, criteria: string): Addresses {
  const orders = criteria.split(',').map((criterion): Order => {
    const name = criterion.trim().toLowerCase();
    const order = lookUp(ORDERS, 'order', name.replace(/^[+-]/, ''));
    return name.startsWith('-') ? (a, b) => order(b, a) : order;
  });
  return remaining.toSorted((a, b) => orders.reduce((result, order) => result || order(a, b), 0));
}

function before(test: Test): Order {
  return (a, b) => Number(test(b)) - Number(test(a));
}

function compare(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

/** The address with all its groups at full width, so that texts sort as the numbers do. */
function sortable(address: string): string {
  const [head = [], tail = []] = address.split('::').map((part) => part.match(/\w+/g) ?? []);
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0');
  return [...head, ...zeros, ...tail].map((group) => group.padStart(4, '0')).join('');
}

/** Drops each address that has the attribute of its predecessor. */
function unique(remaining: Addresses, name: string): Addresses {
  const values = attributes(remaining, name);
  return remaining.filter((_, at) => values[at] !== values[at - 1]);
}

function attributes(remaining: Addresses, name: string): readonly string[] {
  return remaining.map(lookUp(ATTRIBUTES, 'attribute', name.toLowerCase()));
}

function hostAddresses(): Addresses {
  const routed = defaultInterface();
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.map(({ address, cidr }) => ({
      name,
      address,
      maskBits: Number(cidr?.split('/')[1] ?? 0),
      hasDefaultRoute: name === routed,
    })),
  );
}

/** The interface with the default route. Linux lists the route with the lowest metric first. Undefined on other systems. */
function defaultInterface(): string | undefined {
  const routes = undefinedOnError(() => readFileSync('/proc/net/route', 'utf8')) ?? '';
  return /^(\S+)\t0{8}(?:\t\S+){5}\t0{8}\t/m.exec(routes)?.[1];
}
