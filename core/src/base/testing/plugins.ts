/** One node's plugin directory and processes in memory. A program is an object, and a crash cuts it off as a real one does. */
import type { Signal } from '../env.ts';
import {
  type BackendProcess,
  type BackendSetup,
  type BinaryProblem,
  type DatabaseProcess,
  type PluginBackend,
  type PluginBinary,
  type PluginDatabase,
  PluginFailure,
  type PluginHost,
  type PluginLaunch,
  type PluginProcess,
  type Plugins,
  type SpecialPaths,
  WRONG_PROTOCOL,
} from '../plugins.ts';
import { createScope, orAborted } from '../scope.ts';

export type MemoryBackend = Pick<PluginBackend, 'handle'> &
  Partial<Pick<PluginBackend, 'initialize' | 'exists' | 'invalidate' | 'cleanup'>>;

/** What a program throws reaches core as a `refused` PluginFailure. By default it multiplexes. */
export type MemoryProgram = { readonly version?: string; readonly multiplexes?: boolean } & (
  | {
      readonly type: 'secret' | 'auth';
      readonly paths?: Partial<SpecialPaths>;
      setup(host: PluginHost, setup: BackendSetup): MemoryBackend | Promise<MemoryBackend>;
    }
  | {
      readonly type: 'database';
      open(): Pick<PluginDatabase, 'newUser' | 'updateUser' | 'deleteUser'> & Partial<PluginDatabase>;
    }
);

export type MemoryProcess = {
  readonly launch: PluginLaunch;
  /** From now on no call returns. */
  hang(): void;
  crash(): void;
};

export const MEMORY_SHA256: string = 'ab'.repeat(32);

const NO_PATHS: SpecialPaths = {
  root: [],
  unauthenticated: [],
  localStorage: [],
  sealWrapStorage: [],
  writeForwardedStorage: [],
  binary: [],
};

export class MemoryPlugins implements Plugins {
  readonly files: Map<string, { readonly program: MemoryProgram; readonly sha256: string }> = new Map();
  readonly running: Set<MemoryProcess> = new Set();
  /** Every start so far. */
  readonly started: PluginLaunch[] = [];
  /** Every setup for a mount or a connection. A trial start has none. */
  readonly used: PluginLaunch[] = [];

  install(command: string, program: MemoryProgram, sha256: string = MEMORY_SHA256): PluginBinary {
    this.files.set(command, { program, sha256 });
    return { command, sha256 };
  }

  async check({ command, sha256 }: PluginBinary): Promise<BinaryProblem | undefined> {
    const file = this.files.get(command);
    if (file === undefined) return { kind: 'missing', message: `"${command}" is not in plugin_directory` };
    if (file.sha256 === sha256.toLowerCase()) return undefined;
    return { kind: 'checksum', message: `checksums did not match: "${command}" has SHA-256 ${file.sha256}` };
  }

  withheldProxies(): readonly string[] {
    return [];
  }

  async startBackend(launch: PluginLaunch, until: Signal): Promise<BackendProcess> {
    const program = await this.#program(launch);
    if (program.type === 'database') throw wrongType('backend');
    const { running, call, alive } = this.#run(launch, program, until);
    const setup: BackendProcess['setup'] = async (given, signal) => {
      this.used.push(launch);
      const mounted = createScope(alive);
      const host = hostUntil(given.host, mounted.signal);
      const backend = await call(signal, () => program.setup(host, given)).catch(async (failure) => {
        await mounted.end();
        throw failure;
      });
      return {
        type: program.type,
        version: program.version ?? '',
        paths: { ...NO_PATHS, ...program.paths },
        initialize: (signal) => call(signal, () => backend.initialize?.(signal)),
        handle: (request, signal) => call(signal, () => backend.handle(request, signal)),
        exists: (request, signal) => call(signal, () => backend.exists?.(request, signal) ?? {}),
        invalidate: (key, signal) => call(signal, () => backend.invalidate?.(key, signal)),
        cleanup: (signal) => call(signal, () => backend.cleanup?.(signal)).finally(mounted.end),
      };
    };
    return { ...running, setup };
  }

  async startDatabase(launch: PluginLaunch, until: Signal): Promise<DatabaseProcess> {
    const program = await this.#program(launch);
    if (program.type !== 'database') throw wrongType('database');
    const { running, call } = this.#run(launch, program, until);
    const open = (): PluginDatabase => {
      this.used.push(launch);
      const database = program.open();
      return {
        initialize: (config, verifies, signal) =>
          call(signal, () => database.initialize?.(config, verifies, signal) ?? config),
        newUser: (user, signal) => call(signal, () => database.newUser(user, signal)),
        updateUser: (change, signal) => call(signal, () => database.updateUser(change, signal)),
        deleteUser: (name, statements, signal) =>
          call(signal, () => database.deleteUser(name, statements, signal)),
        type: (signal) => call(signal, () => database.type?.(signal) ?? launch.name),
        version: (signal) => call(signal, () => program.version ?? ''),
        close: (signal) => call(signal, () => database.close?.(signal)),
      };
    };
    return { ...running, open };
  }

  async #program(launch: PluginLaunch): Promise<MemoryProgram> {
    const file = this.files.get(launch.command);
    const problem = await this.check(launch);
    if (problem || !file) throw new PluginFailure('unreached', problem?.message ?? '');
    return file.program;
  }

  #run(launch: PluginLaunch, program: MemoryProgram, until: Signal) {
    if (until.aborted) throw until.reason;
    const { signal: alive, end } = createScope(until);
    let hangs = false;
    const handle: MemoryProcess = {
      launch,
      hang() {
        hangs = true;
      },
      crash: () => void end(),
    };
    this.started.push(launch);
    this.running.add(handle);
    const exited = new Promise<string>((resolve) =>
      alive.addEventListener('abort', () => {
        this.running.delete(handle);
        resolve(EXITED);
      }),
    );
    const call = async <T>(signal: Signal, work: () => T | Promise<T>): Promise<T> => {
      if (signal.aborted) throw signal.reason;
      if (alive.aborted) throw new PluginFailure('unreached', EXITED);
      const answer = hangs ? new Promise<never>(() => undefined) : Promise.resolve().then(work);
      const settled = orAborted(answer, alive).catch((failure: Error) => {
        if (alive.aborted) throw new PluginFailure('unknown', EXITED);
        throw failure instanceof PluginFailure ? failure : new PluginFailure('refused', failure.message);
      });
      return await orAborted(settled, signal);
    };
    const running: PluginProcess = {
      multiplexes: program.multiplexes ?? true,
      exited,
      ping: (signal) => call(signal, () => undefined),
      kill: end,
    };
    return { running, call, alive };
  }
}

const EXITED = 'the plugin has exited';

function wrongType(wanted: keyof typeof WRONG_PROTOCOL): PluginFailure {
  return new PluginFailure('unreached', WRONG_PROTOCOL[wanted]);
}

/** As over a socket, only the message of a failure arrives. */
function hostUntil(host: PluginHost | undefined, until: Signal): PluginHost {
  const ask = async <T>(question: (open: PluginHost) => Promise<T>): Promise<T> => {
    if (host === undefined || until.aborted) throw new Error('the plugin is not mounted');
    return await question(host).catch(({ message }: Error) => Promise.reject(new Error(message)));
  };
  return {
    storage: {
      get: (key) => ask(({ storage }) => storage.get(key)),
      put: (key, value, sealWrap) => ask(({ storage }) => storage.put(key, value, sealWrap)),
      delete: (key) => ask(({ storage }) => storage.delete(key)),
      list: (prefix, page) => ask(({ storage }) => storage.list(prefix, page)),
    },
    mount: () => ask((open) => open.mount()),
    replicationState: () => ask((open) => open.replicationState()),
    cluster: () => ask((open) => open.cluster()),
    entity: (id) => ask((open) => open.entity(id)),
    groups: (id) => ask((open) => open.groups(id)),
    password: (policy) => ask((open) => open.password(policy)),
    wrap: (data, ttlMs) => ask((open) => open.wrap(data, ttlMs)),
    identityToken: (audience, ttlMs) => ask((open) => open.identityToken(audience, ttlMs)),
    event: (event) => ask((open) => open.event(event)),
  };
}
