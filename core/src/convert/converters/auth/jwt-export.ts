import type { Exporter } from '../../contract/exporter.ts';

export const jwtExporter: Exporter = { sections: () => [] };
