# Usage: sh cluster.sh RAINSQL DIR
# Runs a local three-server cluster with sample data until Ctrl-C. The data is kept in DIR.
# The servers listen on the loopback address in HOST (default 127.0.0.1).
set -eu
program=$1
dir=$2
host=${HOST:-127.0.0.1}
mkdir -p "$dir"
pids=

stop() {
	trap '' INT TERM
	trap - EXIT
	echo
	echo "Stopping."
	# shellcheck disable=SC2086
	kill $pids 2>/dev/null || true
	status=0
	for pid in $pids; do
		ended=0
		wait "$pid" || ended=$?
		if [ "$ended" -ne 137 ]; then status=$((status > ended ? status : ended)); fi # 137 is the kill -9 suggested below
	done
	exit "${1:-$status}"
}
trap 'stop' INT TERM
trap 'stop 1' EXIT

export RAINSQL_CONNECT=$host:7400,$host:7410,$host:7420
unset RAINSQL_CERTS RAINSQL_TOKEN
tries=0
while "$program" nodes --wait 300ms >/dev/null 2>&1; do # a previous cluster may still be shutting down
	tries=$((tries + 1))
	if [ "$tries" -gt 20 ]; then
		echo "Servers are already running on $host, ports 7400 to 7420. Stop them, or use that cluster." >&2
		trap - EXIT
		exit 1
	fi
	sleep 0.5
done

for n in 1 2 3; do
	join=
	if [ "$n" -gt 1 ]; then join="--join $host:7400"; fi
	# Use a separate session so that only this script receives Ctrl-C.
	# shellcheck disable=SC2086
	setsid "$program" server --data "$dir/n$n" --name "n$n" --listen "$host:74$((n - 1))0" --profile local --drain 2s --quiet --ship-logs $join 2>"$dir/n$n.err" &
	pids="$pids $!"
done

tries=0
until [ "$("$program" nodes --format csv --wait 1s 2>/dev/null | grep -c ',active,yes,')" = 3 ]; do
	tries=$((tries + 1))
	for pid in $pids; do
		if ! kill -0 "$pid" 2>/dev/null; then
			echo "A server exited:" >&2
			cat "$dir"/n?.err >&2
			exit 1
		fi
	done
	if [ "$tries" -gt 120 ]; then
		echo "The servers did not form a cluster; see $dir/n1/logs/rainsql.log" >&2
		exit 1
	fi
	sleep 0.25
done

"$program" nodes --format table
if ! "$program" fs stat signs.csv >/dev/null 2>&1; then
	"$program" gen signs --rows 200000 -o "$dir/signs.csv"
	"$program" fs put "$dir/signs.csv" signs.csv
fi
query="FROM 'signs.csv' AGGREGATE count(*) AS n BY Category SORT n DESC LIMIT 5"
echo "$query"
"$program" --format table -c "$query"
cat <<TEXT

Three servers are running with signs.csv loaded. The web console is at http://$host:7402. In another terminal, try:

  export RAINSQL_CONNECT=$host:7400,$host:7410,$host:7420
  $program                                     # open the prompt; queries run on the cluster
  $program -c "EXPLAIN ANALYZE $query"
  $program jobs                                # list running and finished jobs
  $program fs locate signs.csv                 # show which servers store each block
  kill -9 $(echo $pids | cut -d' ' -f3)                               # kill the third server; queries keep working
  $program nodes
  $program -c "FROM system.logs FILTER level <> 'info' SORT time DESC LIMIT 10"

Press Ctrl-C to stop the servers. Their data is kept in $dir.
TEXT
# shellcheck disable=SC2086
wait $pids || true
