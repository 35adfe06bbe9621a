// Steps and packets for tests.

import type { Packet, Step } from '../src/api.ts';

export const packet = (copy: number, src: string, dst: string, sent_in: number, body = 'Hello'): Packet => ({
  copy,
  src,
  dst,
  body,
  sent_in,
});

export const step = (number: number, fields: Partial<Step>): Step => ({
  step: number,
  rule: fields.event ?? 'rule',
  args: [],
  text: '',
  event: 'network',
  handlers: [],
  acts: [],
  changes: [],
  ...fields,
});
