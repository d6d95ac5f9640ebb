#!/bin/sh
# Installs DuckDB and a TPC-H data generator under bench/tpch/work, and generates the tables there.
set -eu
cd "$(dirname "$0")"
scale=$1
if [ ! -x work/venv/bin/tpchgen-cli ]; then
	python3 -m venv work/venv
	work/venv/bin/pip install --quiet --requirement requirements.txt
fi
if [ ! -d "work/sf$scale" ]; then
	rm -rf work/new
	work/venv/bin/tpchgen-cli parquet -s "$scale" -o work/new
	mv work/new "work/sf$scale"
fi
