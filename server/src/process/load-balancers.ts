/**
 * Watches the load balancers in front of `public_addr`. Each checks the health of every node all the time, so one that has stopped
 * connecting is down or cut off. A node needs no route to them for this.
 */
import { THRESHOLDS } from '@holdfast/api/conditions/condition';
import type { Env } from '@holdfast/core/base/env';
import { PROXY_CONTACT } from '../http/proxied-connections.ts';
import type { MetricsRegistry } from './metrics.ts';

export const PROXY_IDLE = 'holdfast.listener.proxy_idle_seconds';

/**
 * Reports the gauge PROXY_IDLE, the seconds since each load balancer last connected, and warns when one stops. `proxies` returns
 * their IP addresses, which a reload can change.
 */
export function watchLoadBalancers(
  registry: MetricsRegistry,
  { clock, log }: Pick<Env, 'clock' | 'log'>,
  proxies: () => readonly string[],
): void {
  const watched = new Map<string, { contact: number; isIdle: boolean }>();
  const update = () => {
    const [now, current] = [clock.now() / 1000, proxies()];
    for (const proxy of [...watched.keys()].filter((known) => !current.includes(known))) {
      watched.delete(proxy);
      registry.withdraw(/^holdfast\.listener\.proxy_/, { proxy });
    }
    for (const proxy of current) {
      const last = watched.get(proxy) ?? { contact: now, isIdle: false };
      const contact =
        registry.peek(PROXY_CONTACT).find(({ labels }) => labels['proxy'] === proxy)?.value ?? last.contact;
      const seconds = Math.max(0, Math.round(now - contact));
      const isIdle = seconds > THRESHOLDS.proxyIdleSeconds;
      if (isIdle && !last.isIdle)
        log.write('warn', 'a load balancer has stopped connecting', { address: proxy, seconds });
      watched.set(proxy, { contact, isIdle });
      registry.gauge(PROXY_IDLE, seconds, { proxy });
    }
  };
  update();
  registry.onRead(update);
}
