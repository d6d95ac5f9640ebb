# Installs pyspark into .venv in this directory, along with DuckDB, which checks both results.
set -eu
cd "$(dirname "$0")"

missing() {
	echo "The benchmark needs $1." >&2
	echo "  Debian, Ubuntu: apt-get install $2" >&2
	exit 1
}
python3 -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 10))' 2>/dev/null || missing 'Python 3.10 or newer with venv' python3-venv
version=$(java -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p')
[ "${version:-0}" -ge 17 ] || missing "Java 17 or newer for Spark, and found ${version:-none}" openjdk-17-jre-headless

if ! cmp -s requirements.txt .venv/installed; then
	echo 'Installing pyspark (460 MB) and DuckDB into bench/spark/.venv'
	python3 -m venv .venv
	.venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt
	cp requirements.txt .venv/installed
fi
