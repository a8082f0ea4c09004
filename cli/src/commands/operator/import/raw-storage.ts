/**
 * Reads the storage of one mount of the server being imported (the source) through sys/raw, which has the secrets that the usual
 * paths never return.
 */
import { parseBody } from '../../../client/secret.ts';
import { mapOf, type TreeMap, textOf } from '../../../output/tree.ts';
import { ItemFailure, type Server } from './server.ts';

export class RawStorage {
  readonly #source: Server;
  readonly #path: string;

  constructor(source: Server, prefix: string) {
    this.#source = source.root();
    this.#path = `sys/raw/${prefix}`;
  }

  list(folder: string): Promise<readonly string[]> {
    return this.#source.list(this.#path + folder);
  }

  /**
   * Reads a storage entry. Throws ItemFailure when the entry is missing: the caller has seen its item by the usual paths. The
   * source guesses a compression from the first byte, so it is asked to decompress only what may be compressed.
   */
  async bytes(key: string, compressed = false): Promise<Buffer> {
    const entry = await this.#source.read(this.#path + key, {
      encoding: 'base64',
      compressed: `${compressed}`,
    });
    if (entry === undefined) throw new ItemFailure('its entry is missing from sys/raw on the source server');
    return Buffer.from(textOf(entry.get('value')), 'base64');
  }

  async json(key: string): Promise<TreeMap> {
    const text = (await this.bytes(key, true)).toString();
    try {
      return mapOf(parseBody(text));
    } catch {
      throw new ItemFailure('its entry in sys/raw on the source server is not JSON');
    }
  }
}

/**
 * Returns the sys/raw prefix of the namespace of `source`. Throws ItemFailure when it is not there, because lists would seem
 * empty.
 */
export async function storageOf(source: Server): Promise<string> {
  const [, parent = '', name] = /^(.*?)([^/]+)\/$/.exec(source.namespace) ?? [];
  if (name === undefined) return '';
  const shown = await source.root().below(parent).read(`sys/namespaces/${name}`);
  // OpenBao stores a namespace under its UUID. Vault shows only an ID.
  const id = textOf(shown?.get('uuid')) || textOf(shown?.get('id'));
  const prefix = `namespaces/${id}/`;
  if (id === '' || (await source.root().list(`sys/raw/${prefix}`)).length === 0)
    throw new ItemFailure(
      `sys/raw of the source server has no data for the namespace ${source.namespace} at ${prefix}; import it in a separate run with -source-namespace and without -source-raw`,
    );
  return prefix;
}
