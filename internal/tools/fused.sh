#!/bin/sh
# Usage: fused.sh ARM64_BINARY
# Lists fused multiply-add instructions, which make query results differ between architectures.
# On arm64, Go may compute x*y + z with one rounding, while amd64 rounds twice. An explicit
# conversion, float64(x*y) + z, forces two roundings on both.
set -e
found=$(go tool objdump -s 'rainsql/(expr|exec|connect|planner|internal)/' "$1" |
	awk '/^TEXT/ {f = $2} /FN?M(ADD|SUB)[DS]/ {print "  " $1, f}' | sort -u)
[ -z "$found" ] && exit
echo "found fused multiply-add instructions on arm64 (write float64(x*y) + z):"
echo "$found"
exit 1
