package services

import (
	"context"
	_ "embed"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

//go:embed kafka.sh
var kafkaScript string

// KafkaJars returns the directory with the JAR files of a real broker, as given by
// RAINSQL_TEST_KAFKA, or "" if that variable is not set.
func KafkaJars() string { return os.Getenv("RAINSQL_TEST_KAFKA") }

// Kafka is a cluster with one broker. The broker is real if KafkaJars returns a directory.
// Otherwise it is the in-process fake, kfake.
type Kafka struct {
	Addr  string
	URL   string // the broker's URL, without a topic
	Admin *kadm.Client

	t       testing.TB
	ports   [2]int // the client port and the controller port
	process process
	fake    *kfake.Cluster
}

// StartKafka starts a broker.
func StartKafka(t testing.TB) *Kafka {
	t.Helper()
	k := &Kafka{t: t, ports: [2]int{freePort(t), freePort(t)}, process: process{t: t, dir: t.TempDir()}}
	k.Addr, k.URL = address(k.ports[0]), "kafka://"+address(k.ports[0])
	k.Admin = kadm.NewClient(k.NewClient(t))
	t.Cleanup(k.Kill)
	k.Start()
	return k
}

// Start starts the broker again after Kill.
func (k *Kafka) Start() {
	k.t.Helper()
	if KafkaJars() == "" {
		var err error
		k.fake, err = kfake.NewCluster(kfake.Ports(k.ports[0]), kfake.DataDir(k.process.dir),
			kfake.DefaultNumPartitions(1))
		check(k.t, err)
		return
	}
	k.process.start(func() *exec.Cmd {
		cmd := exec.Command("sh", "-c", kafkaScript, "kafka.sh", KafkaJars(), k.process.dir,
			strconv.Itoa(k.ports[0]), strconv.Itoa(k.ports[1]))
		cmd.SysProcAttr = endWithParent()
		return cmd
	}, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := k.Admin.BrokerMetadata(ctx)
		return err
	})
}

// Kill crashes a real broker, or shuts down a fake one.
func (k *Kafka) Kill() {
	if k.process.kill(); k.fake != nil {
		k.fake.Close()
		k.fake = nil
	}
}

// NewClient returns a client that writes each record to the partition that the record names.
func (k *Kafka) NewClient(t testing.TB, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(k.Addr), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}, options...)...)
	check(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// CreateTopic creates a topic and returns its URL.
func (k *Kafka) CreateTopic(t testing.TB, name string, partitions int32) string {
	t.Helper()
	_, err := k.Admin.CreateTopic(t.Context(), partitions, 1, nil, name)
	check(t, err)
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(20 * time.Millisecond) {
		ends, err := k.Admin.ListEndOffsets(t.Context(), name)
		if err == nil && ends.Error() == nil && len(ends[name]) == int(partitions) {
			break
		}
	}
	return k.URL + "/" + name
}

// Produce writes records to a topic.
func (k *Kafka) Produce(t testing.TB, topic string, records ...*kgo.Record) {
	t.Helper()
	cl := k.NewClient(t, kgo.DefaultProduceTopic(topic))
	defer cl.Close()
	check(t, cl.ProduceSync(t.Context(), records...).FirstErr())
}

// Consume returns the committed records of a topic, in offset order within each partition. It
// returns nothing if the topic does not exist.
func (k *Kafka) Consume(t testing.TB, topic string) (records []*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	// ignore errors; callers retry until the expected records appear
	ends, _ := k.Admin.ListCommittedOffsets(ctx, topic)
	unread, starts := map[int32]int64{}, map[int32]kgo.Offset{}
	for id, end := range ends[topic] {
		if end.Err == nil && end.Offset > 0 {
			unread[id], starts[id] = end.Offset, kgo.NewOffset().AtStart()
		}
	}
	if len(unread) == 0 {
		return nil
	}
	cl := k.NewClient(t, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts}),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer cl.Close()
	for len(unread) > 0 {
		fetches := cl.PollFetches(ctx)
		check(t, fetches.Err())
		for r := range fetches.RecordsAll() {
			if !r.Attrs.IsControl() {
				records = append(records, r)
			}
			if r.Offset+1 >= unread[r.Partition] {
				delete(unread, r.Partition)
			}
		}
	}
	return records
}
