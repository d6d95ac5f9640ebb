#!/bin/sh
# Usage: stream.sh RAINSQL DIR
# Runs a streaming query for a few seconds over a growing file of traffic signs.
set -eu
rainsql=$1
cd "$2"
query="FROM './growing.csv' FOLLOW AGGREGATE count(*) AS n BY Category SORT n DESC, Category LIMIT 3"
"$rainsql" gen signs --rows 6000 -o more.csv
head -n 1001 more.csv > growing.csv
echo "The top three categories, updated as the file grows:"
echo "    $query"
(for rows in 2001 3001 4001 5001 6001; do
	sleep 0.6
	head -n $rows more.csv | tail -n 1000 >> growing.csv
done) &
"$rainsql" --set time_limit=4s -c "$query"
wait
rm growing.csv more.csv
