import type { Exporter } from '../contract/exporter.ts';

export const pluginExporter: Exporter = { sections: () => [] };
