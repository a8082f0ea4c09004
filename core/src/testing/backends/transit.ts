/** A store in memory with the engine at `transit/`, called as a client would. */
import type { Json } from '../../model/logical/request.ts';
import { engineWorld } from './engine.ts';

export type Data = Readonly<Record<string, unknown>>;

export function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

export async function transitWorld() {
  const world = await engineWorld('transit');

  /** Status and first error of a write that is refused. */
  async function refusal(path: string, body: Json = {}): Promise<readonly [number, string | undefined]> {
    const { status, errors } = await world.ask('update', `transit/${path}`, { body });
    return [status, errors?.[0]];
  }

  return { ...world, refusal };
}

/** Formats an error as Vault shows an internal failure. */
export function listed(text: string): string {
  return `1 error occurred:\n\t* ${text}\n\n`;
}
