package pipelines

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/test/services"
)

func TestKafkaReads(t *testing.T) {
	t.Parallel()
	k, owner := services.StartKafka(t), newUser(t)

	t.Run("metadata and start positions", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "events", 2)
		records := append(messages(0, `a={"n":1}`, `{"n":2}`, "a="), messages(1, `b={"n":3}`)...)
		for i, minute := range []int{5, 1, 9, 3} {
			records[i].Timestamp = time.Date(2100, 1, 1, 0, minute, 0, 0, time.UTC)
		}
		records[0].Headers = []kgo.RecordHeader{{Key: "h", Value: []byte("x")}, {Key: "h"}}
		k.Produce(t, "events", records...)
		u.expect("SELECT _partition, _offset, _key, n, _deleted, minute(_timestamp), _value::STRING = '' FROM '"+topic+
			"' ORDER BY 1, 2", "0,0,a,1,false,5,false", "0,1,,2,false,1,false", "0,2,a,,true,9,",
			"1,0,b,3,false,3,false")
		u.expect("SELECT * FROM '"+topic+"' WHERE _key = 'b'", "3")
		u.expect("FROM '"+topic+"' UNNEST _headers AS h TRANSFORM h.key, h.value", "h,x", "h,")
		for start, want := range map[string]string{
			"earliest": "4", "latest": "0", "0:2": "2", "0:3,1:1": "0", "2100-01-01 00:04:00": "3", "2100-01-02": "0",
		} {
			u.expect(fmt.Sprintf("SELECT count(*) FROM '%s' (start = '%s')", topic, start), want)
		}
		var committed kadm.Offsets
		committed.AddOffset("events", 0, 1, -1)
		await(t, "<nil>", func() string {
			return fmt.Sprint(k.Admin.CommitAllOffsets(t.Context(), "readers", committed))
		})
		u.expect("SELECT count(*) FROM '"+topic+"' (start = 'group', group = 'readers')", "3")
		u.expectError("FROM '"+topic+"' (start = '0:9')", "offsets range from 0 to 3")
		u.expectError("FROM '"+topic+"' (start = 'soon')", "invalid option start")
		u.expectError("FROM '"+k.URL+"/event'", "does not exist", `did you mean "events"`)
	})

	t.Run("transactions", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "transactions", 1)
		producer := k.NewClient(t, kgo.TransactionalID("producer"), kgo.DefaultProduceTopic("transactions"))
		send := func(text string) {
			check(t, producer.BeginTransaction())
			check(t, producer.ProduceSync(t.Context(), messages(0, text)...).FirstErr())
		}
		for n, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
			send(fmt.Sprintf(`{"n":%d}`, n))
			check(t, producer.EndTransaction(t.Context(), end))
		}
		u.awaitRows("SELECT n, _offset FROM '"+topic+"'", "0,0", "2,4") // the partition ends with a transaction marker
		send(`{"n":4}`)
		k.Produce(t, "transactions", messages(0, `{"n":5}`)...)
		if out := u.output("-c", "SELECT max(n) FROM '"+topic+"'"); !containsAll(out,
			[]string{"\n2\n", "open transaction"}) {
			t.Errorf("with an open transaction: %s", out)
		}
		check(t, producer.EndTransaction(t.Context(), kgo.TryCommit))
		u.awaitRows("FROM '"+topic+"'", "0", "2", "4", "5")
	})

	t.Run("invalid messages", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "invalid", 1)
		k.Produce(t, "invalid",
			messages(0, `{"n":1}`, `{"n":`, "", `{"n":"x"}`, `{"n":2}{"n":3}`, "{\n\"n\": 4\n}", "\xff")...)
		from := "FROM '" + topic + "' (columns = (n INT)"
		u.expectError(from+")", "partition 0, offset")
		u.expect(from+", on_error = 'skip') TRANSFORM _offset, n", "0,1", "5,4")
		u.expect(from+", on_error = 'null') AGGREGATE count(*), count(n)", "7,2")
		u.expect(from+") REJECTS INTO './rejected.jsonl' AGGREGATE count(*)", "2")
		u.expect("SELECT source, position, text, reason <> '' FROM './rejected.jsonl' ORDER BY position",
			`invalid/0,1,"{""n"":",true`, `invalid/0,2,"",true`, `invalid/0,3,"{""n"":""x""}",true`,
			`invalid/0,4,"{""n"":2}{""n"":3}",true`, `invalid/0,6,\xFF,true`)
	})

	t.Run("CSV and text", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "lines", 1)
		k.Produce(t, "lines", messages(0, "1;plain\r\n", "2;\"a;\"\"b\"\"\nc\"", "3;", `4;""`, "5")...)
		u.expect("FROM '"+topic+"' (format = 'csv', delimiter = ';', columns = (n INT, s STRING), on_error = 'skip')",
			"1,plain", "2,\"a;\"\"b\"\"\nc\"", "3,", `4,""`)
		u.expect("SELECT length(line) FROM '"+topic+"' (format = 'text')", "9", "13", "2", "4", "1")
		u.expectError("FROM '"+topic+"' (format = 'csv')", "columns option")
		u.expectError("FROM '"+topic+"'", "set the format option")
		u.expectError("FROM '"+k.CreateTopic(t, "empty", 1)+"'", "has no messages")
	})

	// When decompressed, both the aborted and the committed messages exceed the size limit of a
	// fetch.
	t.Run("highly compressed messages", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "compressed", 1)
		producer := k.NewClient(t, kgo.TransactionalID("compressor"), kgo.DefaultProduceTopic("compressed"),
			kgo.ProducerBatchCompression(kgo.ZstdCompression()))
		for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			check(t, producer.BeginTransaction())
			large := slices.Repeat([]string{strings.Repeat("x", 900_000)}, 25)
			check(t, producer.ProduceSync(t.Context(), messages(0, large...)...).FirstErr())
			check(t, producer.EndTransaction(t.Context(), end))
		}
		u.awaitRows("SELECT count(*), min(_offset), sum(length(line)) FROM '"+topic+"' (format = 'text')",
			"25,26,22500000")
		u.expect("FROM '"+topic+"' (columns = (n INT)) REJECTS INTO './large.parquet' AGGREGATE count(*)", "0")
		u.expect("SELECT count(DISTINCT position) FROM './large.parquet'", "25")
	})

	t.Run("compacted topic", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "users", 1)
		k.Produce(t, "users", messages(0,
			`1={"id":1,"v":"a"}`, `2={"id":2,"v":"b"}`, `3={"id":3,"v":"c"}`, `1={"id":1,"v":"d"}`, "2=", "9=")...)
		u.expect("FROM '"+topic+"' (key = _key) SORT id", "1,d", "3,c")
		u.expect("FROM '"+topic+"' (key = id) SORT id", "1,d", "3,c")
	})

	t.Run("Debezium", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "changes", 1)
		k.Produce(t, "changes", messages(0,
			`{"id":1}={"op":"r","before":null,"after":{"id":1,"v":"a"}}`,
			`{"id":2}={"op":"c","before":null,"after":{"id":2,"v":"b"}}`,
			`{"id":2}={"op":"c","before":null,"after":{"id":2,"v":"b"}}`,
			`{"id":1}={"op":"u","before":null,"after":{"id":1,"v":"c"}}`,
			`{"id":3}={"op":"c","before":null,"after":{"id":3,"v":"d"}}`,
			`{"id": 3}={"op":"d","before":{"id":3,"v":null},"after":null}`, `{"id":3}=`)...)
		u.expect("FROM '"+topic+"' (format = 'debezium') SORT id", "1,c", "2,b")
		u.expect("FROM '"+topic+"' (format = 'debezium', key = id) SORT id", "1,c", "2,b")
		k.Produce(t, "changes", messages(0, `{"op":"t"}`)...)
		u.expectError("FROM '"+topic+"' (format = 'debezium')", "offset 7", "truncate")

		// Day 20454 is 2026-01-01, and the bytes FE 0C encode -500.
		topic = k.CreateTopic(t, "typed-changes", 1)
		k.Produce(t, "typed-changes", &kgo.Record{Key: []byte("1"), Value: []byte(`{"schema":{"type":"struct","fields":[
			{"field":"after","type":"struct","fields":[{"field":"day","type":"int32","name":"io.debezium.time.Date"},
			{"field":"price","type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"}}]}]},
			"payload":{"op":"c","after":{"day":20454,"price":"/gw="}}}`)})
		u.expect("FROM '"+topic+"' (format = 'debezium')", "2026-01-01,-5.00")
	})

	// The payloads are encoded by hand from the Avro and Protobuf specifications.
	registry := newRegistry(t, map[string]map[string]string{
		"ids/1": {"schema": `{"type":"record","name":"R","fields":[{"name":"n","type":"long"},{"name":"old","type":"string"}]}`},
		"ids/2": {"schema": `{"type":"record","name":"R","fields":[{"name":"n","type":"long"},
			{"name":"name","type":"string","aliases":["old"]},{"name":"tag","type":["string","null"],"default":"none"},
			{"name":"price","type":["null",{"type":"bytes","logicalType":"decimal","precision":5,"scale":2}],"default":null}]}`},
		"ids/4": {"schemaType": "PROTOBUF", "schema": strings.Replace(protobufSchema, "int64 id", "int64 number", 1)},
		"ids/5": {"schema": `{"type":"record","name":"R","fields":[
			{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":5,"scale":1}}]}`},
		"ids/3":         {"schemaType": "PROTOBUF", "schema": protobufSchema},
		"guids/" + guid: {"schemaType": "PROTOBUF", "schema": protobufSchema},
	})

	t.Run("Avro", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "avro", 1)
		k.Produce(t, "avro", messages(0,
			"\x00\x00\x00\x00\x01"+"\x03"+"\x02a",
			"\x00\x00\x00\x00\x02"+"\x80\x01"+"\x02b"+"\x02"+"\x02\x04\xfe\x0c")...)
		from := "FROM '" + topic + "' (format = 'avro', registry = '" + registry + "')"
		u.expect(from, "-2,a,none,", "64,b,,-5.00")
		k.Produce(t, "avro", messages(0, "\x00\x00\x00\x00\x09\x02", "\x00\x00\x00\x00\x01\x02\x7e")...)
		u.expectError(from, "offset 2", "schema 9 is not in the registry")
		u.expect(from+" REJECTS INTO './rejected.csv' AGGREGATE count(*)", "2")
		u.expect("SELECT position FROM './rejected.csv'", "2", "3")
		u.expectError("FROM '"+topic+"' (format = 'avro')", "requires a schema registry")

		topic = k.CreateTopic(t, "rescaled", 1)
		k.Produce(t, "rescaled",
			messages(0, "\x00\x00\x00\x00\x02\x00\x00\x02\x02\x02\x7b", "\x00\x00\x00\x00\x05\x02\x7b")...)
		from = "SELECT price FROM '" + topic + "' (format = 'avro', registry = '" + registry + "'"
		u.expectError(from+")", "1.23 would be rounded")
		u.expect(from+", columns = (price DECIMAL(6,2)))", "1.23", "12.30")
	})

	t.Run("Protobuf", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "protobuf", 1)
		const secondMessageType = "\x02\x02"
		records := messages(0, "\x00\x00\x00\x00\x03"+secondMessageType+"\x08\x96\x01"+"\x12\x01a\x12\x01b"+
			"\x18\x01", "\x08\x07")
		records[1].Headers = []kgo.RecordHeader{{
			Key: "__value_schema_id", Value: []byte("\x01" + strings.Repeat("\x11", 16) + secondMessageType),
		}}
		k.Produce(t, "protobuf", records...)
		u.expect("SELECT id, len(tags), state FROM '"+topic+"' (format = 'protobuf', registry = '"+registry+"')",
			"150,2,PAID", "7,0,NEW")
		k.Produce(t, "protobuf", messages(0, "\x00\x00\x00\x00\x04"+secondMessageType+"\x08\x09")...)
		u.expect("SELECT number FROM '"+topic+"' (format = 'protobuf', registry = '"+registry+"')", "150", "7", "9")
	})
}

const guid = "11111111-1111-1111-1111-111111111111"

const protobufSchema = `syntax = "proto3";
	message Other { string text = 1; }
	message Order { int64 id = 1; repeated string tags = 2; State state = 3; enum State { NEW = 0; PAID = 1; } }`

// newRegistry starts a fake schema registry that serves the given responses for the paths under
// /schemas/.
func newRegistry(t *testing.T, schemas map[string]map[string]string) (url string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var response any = schemas[strings.TrimPrefix(r.URL.Path, "/schemas/")]
		if schemas[strings.TrimPrefix(r.URL.Path, "/schemas/")] == nil {
			w.WriteHeader(http.StatusNotFound)
			response = map[string]any{"error_code": 40403, "message": "Schema not found"}
		}
		if err := json.NewEncoder(w).Encode(response); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}
