/** Pushes the server's metrics to the collectors of the `telemetry` stanza. Loaded only when there is one. */
import { hostname } from 'node:os';
import type { Env } from '@holdfast/core/base/env';
import { hostPortText } from '../../config/address.ts';
import type { CollectorConfig, TelemetryConfig } from '../../config/telemetry-stanza.ts';
import type { MetricsRegistry } from '../metrics.ts';
import { dogstatsdFormat, statsdFormat } from './lines.ts';
import { type Collector, Sink } from './sink.ts';
import { overTcp, overUdp, overUnixSocket } from './transports.ts';

/** Longest wait of a measurement for its packet to fill; go-metrics has the same. */
const FLUSH_MS = 100;
/** The interval at which the gauges that a scrape would measure are pushed, ms. */
const GAUGES_MS = 1000;

/** Starts pushing, and returns the function that stops it. `gaugeState` reports the state of the node. */
export function pushMetrics(
  telemetry: TelemetryConfig,
  registry: MetricsRegistry,
  env: Env,
  gaugeState: () => void,
): () => void {
  const sinkEnv = { clock: env.clock, log: env.log.named('telemetry') };
  const sinks = telemetry.collectors.map((config) => new Sink(collectorOf(config, telemetry), sinkEnv));
  registry.onRecord((measurement) => {
    for (const sink of sinks) sink.add(measurement);
  });
  const tick = () => {
    for (const sink of sinks) void sink.tick();
  };
  const measure = () => {
    gaugeState();
    registry.collect();
  };
  tick();
  const timers = [setInterval(tick, FLUSH_MS).unref(), setInterval(measure, GAUGES_MS).unref()];
  return () => {
    for (const timer of timers) clearInterval(timer);
    for (const sink of sinks) sink.close();
  };
}

function collectorOf(config: CollectorConfig, telemetry: TelemetryConfig): Collector {
  const { protocol, address } = config;
  const host = telemetry.disableHostname || telemetry.hostnameLabel ? '' : hostname();
  const format =
    config.protocol === 'dogstatsd' ? dogstatsdFormat(config.tags) : statsdFormat(telemetry.prefix, host);
  if ('path' in address) return { address: address.path, format, open: overUnixSocket(address.path) };
  return {
    address: hostPortText(address),
    format,
    open: (protocol === 'statsite' ? overTcp : overUdp)(address),
  };
}
