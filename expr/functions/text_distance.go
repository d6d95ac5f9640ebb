package functions

import (
	"github.com/apache/arrow-go/v18/arrow"
)

// textDistanceFunctions returns the functions for fuzzy matching. They compare characters, as
// PostgreSQL does, whereas DuckDB compares bytes.
func textDistanceFunctions() []*Entry {
	return []*Entry{
		newEntry("levenshtein", "edit distance: the number of characters to insert, delete or replace to turn one "+
			"string into the other", "levenshtein('kitten', 'sitting')", "3").alias("editdist3").
			addOverload("STRING, STRING -> INT", runePairKernel(intOut, levenshtein)),
		newEntry("jaro_similarity", "Jaro similarity, from 0 (nothing in common) to 1 (equal)",
			"round(jaro_similarity('martha', 'marhta'), 2)", "0.94").
			addOverload("STRING, STRING -> FLOAT", runePairKernel(floatOut, jaro)),
		newEntry("jaro_winkler_similarity", "like jaro_similarity, but gives more weight to a common prefix",
			"round(jaro_winkler_similarity('martha', 'marhta'), 2)", "0.96").
			addOverload("STRING, STRING -> FLOAT", runePairKernel(floatOut, jaroWinkler)),
	}
}

// runePairKernel builds the kernel for a function of two strings. Because f takes quadratic time,
// it must check for cancellation.
func runePairKernel[R any](out resultWriter[R], f func(env *Env, a, b []rune) (R, error)) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, y := textIn(c.args[0]), textIn(c.args[1])
		requested := 0
		return mapRows(c, out(c), func(i int) (none R, _ error) {
			const bytesPerRune = 8 // the rune and f's scratch space
			if need := bytesPerRune * (len(x(i)) + len(y(i))); need > requested {
				if err := c.requestMemory(need - requested); err != nil {
					return none, err
				}
				requested = need
			}
			return f(c.env, []rune(x(i)), []rune(y(i)))
		})
	}
}

func levenshtein(env *Env, a, b []rune) (int64, error) {
	row := make([]int32, len(b)+1)
	for j := range row {
		row[j] = int32(j)
	}
	for i, r := range a {
		if i%rowsPerStopCheck == rowsPerStopCheck-1 && env.IsStopped() {
			return 0, ErrStopped
		}
		diagonal := row[0]
		row[0]++
		for j, s := range b {
			if r != s {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return int64(row[len(b)]), nil
}

func jaro(env *Env, a, b []rune) (float64, error) {
	reach, taken := max(0, max(len(a), len(b))/2-1), make([]bool, len(b))
	var matches []rune
	for i, r := range a {
		if i%rowsPerStopCheck == rowsPerStopCheck-1 && env.IsStopped() {
			return 0, ErrStopped
		}
		for j := max(0, i-reach); j < min(len(b), i+reach+1); j++ {
			if !taken[j] && b[j] == r {
				taken[j], matches = true, append(matches, r)
				break
			}
		}
	}
	if len(matches) == 0 {
		return 0, nil
	}
	m, misplaced := float64(len(matches)), 0
	for j, r := range b {
		if taken[j] {
			if r != matches[0] {
				misplaced++
			}
			matches = matches[1:]
		}
	}
	return (m/float64(len(a)) + m/float64(len(b)) + (m-float64(misplaced/2))/m) / 3, nil
}

func jaroWinkler(env *Env, a, b []rune) (float64, error) {
	const threshold, longestPrefix, weight = 0.7, 4, 0.1
	similarity, err := jaro(env, a, b)
	prefix := 0
	for similarity > threshold && prefix < min(len(a), len(b), longestPrefix) && a[prefix] == b[prefix] {
		prefix++
	}
	return similarity + float64(float64(prefix)*weight*(1-similarity)), err
}
