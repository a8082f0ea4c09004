import type { Exporter } from '../../contract/exporter.ts';

export const transitExporter: Exporter = { sections: () => [] };
