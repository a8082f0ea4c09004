import type { Exporter } from '../../contract/exporter.ts';

export const sshExporter: Exporter = { sections: () => [] };
