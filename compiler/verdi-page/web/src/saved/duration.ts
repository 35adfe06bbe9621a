// Durations as programs write them and as the server prints them. An instant is printed as the duration since the start.

const UNITS_US = Object.entries({
  d: 86_400_000_000n,
  h: 3_600_000_000n,
  min: 60_000_000n,
  s: 1_000_000n,
  ms: 1_000n,
  us: 1n,
});

/** The length of a duration in microseconds, or `null` for any other text. */
export function parseDuration(text: string): bigint | null {
  const [, amount, name] = /^(-?\d+)([a-z]+)$/.exec(text) ?? [];
  const unit = UNITS_US.find(([known]) => known === name);
  return amount && unit ? BigInt(amount) * unit[1] : null;
}

/** Uses the largest unit that divides the duration, so equal durations have equal texts. */
export function formatDuration(length_us: bigint): string {
  const unit = UNITS_US.find(([, unit_us]) => length_us !== 0n && length_us % unit_us === 0n);
  return unit ? `${length_us / unit[1]}${unit[0]}` : '0s';
}
