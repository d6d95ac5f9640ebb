#!/bin/sh
# Runs each fuzz target in the module for FUZZTIME, one at a time. Input minimization is limited to
# 1000 iterations instead of the default of one minute.
set -eu
go=${GO:-go}
time=${FUZZTIME:-30s}
grep -rlE '^func Fuzz[A-Z]' --include='*_test.go' . | while read -r file; do
	dir=$(dirname "$file")
	sed -n 's/^func \(Fuzz[A-Za-z0-9]*\)(.*/\1/p' "$file" | while read -r target; do
		echo "== $dir $target"
		"$go" test "$dir" -run '^$' -fuzz "^$target\$" -fuzztime "$time" -fuzzminimizetime 1000x
	done
done
