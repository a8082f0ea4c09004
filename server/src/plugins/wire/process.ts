/**
 * The gRPC methods that every plugin process serves. The field numbers are those of go-plugin, gRPC's health check and Vault's
 * SDK.
 */
import { EMPTY, TEXT } from './values.ts';

export const SERVING = 1;
export const STDERR = 2;

export const HEALTH = {
  path: '/grpc.health.v1.Health/Check',
  request: { service: [1, 'string'] },
  reply: { status: [1, 'int'] },
} as const;

export const BROKER = {
  path: '/plugin.GRPCBroker/StartStream',
  request: { id: [1, 'int'], network: [2, 'string'], address: [3, 'string'] },
  reply: EMPTY,
} as const;

export const STDIO = {
  path: '/plugin.GRPCStdio/StreamStdio',
  request: EMPTY,
  reply: { channel: [1, 'int'], data: [2, 'bytes'] },
  isOptional: true,
} as const;

export const MULTIPLEXING = {
  path: '/pluginutil.multiplexing.PluginMultiplexing/MultiplexingSupport',
  request: EMPTY,
  reply: { supported: [1, 'bool'] },
  isOptional: true,
} as const;

export const VERSION = {
  path: '/logical.PluginVersion/Version',
  request: EMPTY,
  reply: TEXT,
  isOptional: true,
} as const;
