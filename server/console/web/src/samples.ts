// Sample holds the statistics of a continuous job at one point in time.
export interface Sample {
  at: number; // Unix time in seconds
  read: number;
  lag: number;
  late: number;
  skipped: number;
}

const maxSamples = 900;

// addSample appends a sample and drops the oldest ones beyond a limit. If a counter decreases, the
// job has restarted.
export function addSample(samples: readonly Sample[], next: Sample): Sample[] {
  const last = samples.at(-1);
  if (last !== undefined && next.at <= last.at) return [...samples];
  return [...(last !== undefined && next.read < last.read ? [] : samples.slice(1 - maxSamples)), next];
}

// rates returns the rows per second between consecutive samples.
export function rates(samples: readonly Sample[], count: (s: Sample) => number): (number | null)[] {
  return samples.map((s, i) => {
    const before = samples[i - 1];
    return before === undefined ? null : Math.max(0, (count(s) - count(before)) / (s.at - before.at));
  });
}
