/** A new TOTP secret for an authenticator app: its QR code, and its URL for an app that cannot scan. */
import type { Json } from '../api/call.ts';
import { SecretValue } from './copy.tsx';

/** `data` holds the `url` and the `barcode` that the server has generated. */
export function TotpSecret({ data }: { readonly data: Json }) {
  const barcode = String(data['barcode'] ?? '');
  return (
    <>
      {barcode !== '' && (
        <div>
          <canvas
            className="qr-code"
            role="img"
            aria-label="QR code of the key"
            ref={(canvas) => void paint(canvas, barcode)}
          />
        </div>
      )}
      <SecretValue label="URL" value={String(data['url'])} />
    </>
  );
}

/** Draws a base64 PNG on a canvas, because the content security policy allows images only from the server's own files. */
async function paint(canvas: HTMLCanvasElement | null, png: string): Promise<void> {
  if (canvas === null) return;
  const picture = await createImageBitmap(new Blob([Uint8Array.fromBase64(png)]));
  Object.assign(canvas, { width: picture.width, height: picture.height });
  canvas.getContext('2d')?.drawImage(picture, 0, 0);
}
