# Installs Flink's jars, its Parquet format and its Kafka connector into the work directory, and compiles the driver.
# pip and Maven use their usual settings, such as PIP_INDEX_URL and settings.xml.
set -eu
cd "$(dirname "$0")"

missing() {
	echo "The benchmark needs $1." >&2
	echo "  Debian, Ubuntu: apt-get install $2" >&2
	exit 1
}
python3 -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 10))' 2>/dev/null || missing 'Python 3.10 or newer with venv' python3-venv
version=$(javac -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')
[ "${version:-0}" -ge 17 ] || missing "JDK 17 or newer, and found ${version:-none}" openjdk-17-jdk-headless

if ! cat requirements.txt install.sh | cmp -s - work/installed; then
	command -v mvn >/dev/null || missing Maven maven
	echo 'Installing Flink into bench/flink/work'
	python3 -m venv work/venv
	work/venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt
	rm -rf work/lib
	mkdir work/lib
	ln work/venv/lib/python*/site-packages/pyflink/lib/*.jar work/lib
	for artifact in \
		"org.apache.flink:flink-sql-parquet:$(sed -n 's/^apache-flink-libraries==//p' requirements.txt)" \
		org.apache.flink:flink-sql-connector-kafka:5.0.0-2.2 \
		org.apache.hadoop:hadoop-client-api:3.4.1 \
		org.apache.hadoop:hadoop-client-runtime:3.4.1 \
		commons-logging:commons-logging:1.3.4; do
		mvn --quiet --batch-mode dependency:copy -Dartifact="$artifact" -DoutputDirectory=work/lib
	done
	cat requirements.txt install.sh > work/installed
fi

services=work/classes/META-INF/services
mkdir -p $services
printf '%s\n' BenchSink CsvLookup > $services/org.apache.flink.table.factories.Factory
javac -proc:none -cp 'work/lib/*' -d work/classes ./*.java
