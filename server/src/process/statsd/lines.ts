/** One measurement as a line of statsd or DogStatsD, in the form that Vault's go-metrics writes. */
import type { Measurement } from '../metrics.ts';

export type Format = (measurement: Measurement) => string;

const TYPES = { counter: 'c', gauge: 'g', sample: 'ms' } as const;

/**
 * Returns the formatter for statsd. It has no tags, so the values of the labels extend the name. Unlike in go-metrics, an empty
 * value adds no dot. A gauge's name has `host` after its prefix, unless `host` is ''.
 */
export function statsdFormat(prefix: string, host: string): Format {
  return ({ kind, name, value, labels }) => {
    const hasHost = kind === 'gauge' && host !== '' && name.startsWith(`${prefix}.`);
    const named = hasHost ? `${prefix}.${host}${name.slice(prefix.length)}` : name;
    const key = safe([named, ...Object.values(labels).filter((text) => text !== '')].join('.'));
    // A sign makes statsd change a gauge by that amount, so a negative value needs a reset first.
    const reset = kind === 'gauge' && value < 0 ? `${key}:0.000000|g\n` : '';
    return `${reset}${key}:${value.toFixed(6)}|${TYPES[kind]}\n`;
  };
}

/** Returns the formatter for DogStatsD. `tags` come before the metric's labels on every line. */
export function dogstatsdFormat(tags: readonly string[]): Format {
  const constant = tags.map((tag) => tag.replace(/[,|\n]/g, '_'));
  return ({ kind, name, value, labels }) => {
    const own = Object.entries(labels).map(([label, text]) =>
      text === '' ? label : `${label}:${safe(text)}`,
    );
    const all = [...constant, ...own];
    const number = kind === 'sample' ? value.toFixed(6) : value;
    return `${safe(name)}:${number}|${TYPES[kind]}${all.length > 0 ? `|#${all.join(',')}` : ''}\n`;
  };
}

/** Names and labels hold the paths of mounts, which must not end a field or a line. */
function safe(text: string): string {
  return text.replace(/[:|,\s]/g, '_');
}
