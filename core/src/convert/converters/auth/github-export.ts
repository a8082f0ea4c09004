import type { Exporter } from '../../contract/exporter.ts';

export const githubExporter: Exporter = { sections: () => [] };
