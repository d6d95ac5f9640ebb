# Installs DuckDB and generates the TPC-DS tables and queries in the work directory. The generator is
# an extension for an older DuckDB, so it has its own environment.
set -eu
cd "$(dirname "$0")"

if ! cmp -s requirements.txt work/installed; then
	python3 -m venv work/venv
	work/venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt
	cp requirements.txt work/installed
fi
if [ ! -d work/tpcds/queries ]; then
	python3 -m venv work/generator
	work/generator/bin/pip install --quiet --disable-pip-version-check -r generator-requirements.txt
	work/generator/bin/python generate_tpcds.py work/tpcds
fi
