/** Implements `tls_auto_reload`. It polls the contents of the TLS files, because Kubernetes replaces them through a symbolic link. */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { messageOf } from '@holdfast/api/values';
import type { TlsConfig } from '../config/tls-settings.ts';
import type { HttpServerDeps, HttpSettings } from './http-server.ts';
import { loadTls } from './tls.ts';

/**
 * Calls `reload` when the files hold a valid certificate or client CA that differs from the one being served. Returns the
 * function that ends the watch.
 */
export function watchTlsFiles(
  { config: { address, tls: config }, tls: served }: HttpSettings,
  { clock, log }: Pick<HttpServerDeps, 'clock' | 'log'>,
  reload: () => void,
): () => void {
  if (config?.reloadMs === undefined) return () => undefined;
  let isStopped = false;
  let examined: string | undefined;
  const check = async (): Promise<void> => {
    const digest = await digestOf(config);
    if (isStopped) return;
    timer.refresh();
    if (digest === examined) return;
    examined = digest;
    try {
      const { options } = loadTls(config, clock.now());
      if (options.cert === served?.cert && options.ca === served?.ca) return;
      reload();
      log.write('info', 'reloaded the changed TLS files', { listener: address });
    } catch (error) {
      // The certificate may have been replaced and its key not yet. The next change is tried again.
      log.write('warn', 'could not reload the changed TLS files; the listener keeps its certificate', {
        listener: address,
        error: messageOf(error),
      });
    }
  };
  const timer = setTimeout(() => void check(), config.reloadMs).unref();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

async function digestOf({ certFile, keyFile, clientCaFile }: TlsConfig): Promise<string> {
  const files = [certFile, keyFile, clientCaFile].filter((file) => file !== undefined);
  const contents = await Promise.all(files.map((file) => readFile(file).catch(messageOf)));
  return contents.map((content) => hash('sha256', content)).join();
}
