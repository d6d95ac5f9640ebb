# Runs a single Kafka broker on loopback ports in the foreground, for tests and benchmarks.
# Usage: sh kafka.sh JAR_DIRECTORY DATA_DIRECTORY PORT CONTROLLER_PORT [PROPERTY=VALUE]
set -eu
jars=$1 dir=$2 port=$3 controller=$4

cat > "$dir/broker.properties" <<END
node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$controller
advertised.listeners=PLAINTEXT://127.0.0.1:$port
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:$controller
log.dirs=$dir/topics
log.message.timestamp.after.max.ms=9223372036854775807
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
${5:-}
END
if [ ! -f "$dir/topics/meta.properties" ]; then
	java -cp "$jars/*" kafka.tools.StorageTool format --cluster-id rainsqlTestClusterAAAA --config "$dir/broker.properties"
fi
exec java -Xmx1g -cp "$jars/*" kafka.Kafka "$dir/broker.properties"
