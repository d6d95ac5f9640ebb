// Sample is what is known of a continuous job at one time.
export interface Sample {
  at: number; // seconds since 1970
  read: number;
  lag: number;
  late: number;
  skipped: number;
}

const maxSamples = 900;

// addSample appends a sample, and forgets the oldest beyond a number. Counts that go back belong to a new start of the job.
export function addSample(samples: readonly Sample[], next: Sample): Sample[] {
  const last = samples.at(-1);
  if (last !== undefined && next.at <= last.at) return [...samples];
  return [...(last !== undefined && next.read < last.read ? [] : samples.slice(1 - maxSamples)), next];
}

// rates returns the rows a second between each two samples.
export function rates(samples: readonly Sample[], count: (s: Sample) => number): (number | null)[] {
  return samples.map((s, i) => {
    const before = samples[i - 1];
    return before === undefined ? null : Math.max(0, (count(s) - count(before)) / (s.at - before.at));
  });
}
