import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '../../../base/bytes.ts';
import { FrameReader, FrameWriter } from '../../link/frames/wire.ts';
import { FAILOVER_TERMS } from './messages.ts';
import { defaultSettings } from './settings.ts';

const TERMS = { settings: defaultSettings(), isAsking: true, permit: 'p', reason: '', recordId: 'r' };
/** `TERMS` as 0.3.0 sends them. It ignores what follows. */
const RELEASED = '0000b0ea01904e904e80dddb010100000000000000010170000172';

test('the failover terms extend those of 0.3.0, which imply lossless renewals', () => {
  for (const terms of [TERMS, { ...TERMS, settings: { ...TERMS.settings, losslessRenewals: false } }]) {
    const writer = new FrameWriter();
    FAILOVER_TERMS.write(writer, terms);
    const sent = writer.finish();
    const released = sent.subarray(0, RELEASED.length / 2);
    assert.equal(toHex(released), RELEASED);
    assert.deepEqual(FAILOVER_TERMS.read(new FrameReader(sent)), terms);
    assert.deepEqual(FAILOVER_TERMS.read(new FrameReader(released)), TERMS);
  }
});
