// Steps and packets for tests.

import type { Packet, Step, ThreadChange } from '../src/api.ts';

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

/** A change of a thread of node `A`. By default, the thread comes to a wait. */
export const threadChange = (thread: string, fields: Partial<ThreadChange> = {}): ThreadChange => ({
  text: '',
  node: 'A',
  thread,
  is_spawn: false,
  is_end: false,
  in_service: false,
  ...fields,
});
