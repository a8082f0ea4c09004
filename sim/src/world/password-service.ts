/** An external system with one password for each mount, and the plugin that rotates it. Only the current password can set the next. */
import { utf8 } from '@holdfast/core/base/bytes';
import type { PluginHost, PluginReply, PluginRequest, Plugins } from '@holdfast/core/base/plugins';
import { MemoryPlugins } from '@holdfast/core/base/testing/plugins';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

export const ROTATOR = 'rotator';
/** The plugin declares the password of the first as key material. */
export const ROTATED_MOUNTS: readonly string[] = ['wrapped/', 'plain/'];

const FIRST = 'first';

export class PasswordService {
  readonly #random: Random;
  readonly #changed: (mount: string, by: string) => void;
  readonly #passwords = new Map<string, string>();
  /** How often it has changed a password for a request, and for periodic work. */
  readonly changes: { update: number; rollback: number } = { update: 0, rollback: 0 };
  /** Longest time from a change to its response. */
  answerMsMax = 12_000;
  isDown = false;

  constructor(random: Random, changed: (mount: string, by: string) => void) {
    this.#random = random;
    this.#changed = changed;
  }

  passwordOf(mount: string): string {
    return this.#passwords.get(mount) ?? FIRST;
  }

  /** The plugin directory of `process`. */
  pluginsOf(process: Process): Plugins {
    const plugins = new MemoryPlugins();
    plugins.install(ROTATOR, {
      type: 'secret',
      paths: { sealWrapStorage: ['wrapped/'] },
      setup: (host) => {
        let isRotating = false;
        return {
          handle: async (request) => {
            const password = await stored(host, request);
            if (request.operation === 'read') return { response: { data: { password } } };
            if (isRotating)
              return { error: { kind: 'bad-request', code: 0, message: 'a rotation is running' } };
            isRotating = true;
            return this.#rotate(process, host, request).finally(() => {
              isRotating = false;
            });
          },
        };
      },
    });
    return plugins;
  }

  /** As most plugins do, it changes the password first and stores it afterwards. */
  async #rotate(process: Process, host: PluginHost, request: PluginRequest): Promise<PluginReply> {
    const { operation, mountPoint: mount = '' } = request;
    if (this.isDown || (operation !== 'update' && operation !== 'rollback')) return {};
    if ((await stored(host, request)) !== this.passwordOf(mount))
      return {
        error: { kind: 'bad-request', code: 0, message: 'the external system refuses the stored password' },
      };
    const next = `${operation}-${++this.changes[operation]}`;
    this.#passwords.set(mount, next);
    this.#changed(mount, process.name);
    await new Promise<void>((answered) => process.after(this.#random.between(1, this.answerMsMax), answered));
    await host.storage.put(`${mount}password`, utf8(next), mount === 'wrapped/');
    return {};
  }
}

async function stored({ storage }: PluginHost, { mountPoint }: PluginRequest): Promise<string> {
  const value = await storage.get(`${mountPoint}password`);
  return value === undefined ? FIRST : new TextDecoder().decode(value);
}
