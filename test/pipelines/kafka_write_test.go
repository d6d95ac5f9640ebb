package pipelines

import (
	"fmt"
	"math"
	"testing"

	"github.com/rainsql/rainsql/test/services"
)

func TestKafkaWrites(t *testing.T) {
	t.Parallel()
	k, u := services.StartKafka(t), newUser(t)
	const rows = "FROM (VALUES (1, 'a,b', false), (2, NULL, true)) AS t(id, s, gone) "
	for i, c := range []struct{ query, options, want string }{
		{"DROP gone", "", lines(`{"id":1,"s":"a,b"}`, `{"id":2,"s":null}`)},
		{"DROP gone", "(format = 'csv')", lines(`1,"a,b"`, "2,")},
		{"", "(format = 'text', key = id, delete = gone)", lines("1=a,b", "2=")},
		{"", "(key = (id, s), delete = gone)", lines(`{"id":1,"s":"a,b"}={"id":1,"s":"a,b"}`, `{"id":2,"s":null}=`)},
	} {
		topic := fmt.Sprint("out", i)
		u.run(fmt.Sprintf("%s%s INTO '%s/%s' %s", rows, c.query, k.URL, topic, c.options))
		await(t, c.want, func() string { return texts(k.Consume(t, topic)) })
	}

	// Kafka's UtilsTest has the murmur2 hashes of these keys: -973932308, -790332482 and 479470107.
	u.run("FROM (VALUES ('21'), ('foobar'), ('abc')) AS t(k) INTO '" + k.CreateTopic(t, "keyed", 7) + "' (key = k)")
	await(t, fmt.Sprint(map[string]int32{
		"21": (-973932308 & math.MaxInt32) % 7, "foobar": (-790332482 & math.MaxInt32) % 7, "abc": 479470107 % 7,
	}), func() string {
		partitions := map[string]int32{}
		for _, r := range k.Consume(t, "keyed") {
			partitions[string(r.Key)] = r.Partition
		}
		return fmt.Sprint(partitions)
	})

	failed := k.CreateTopic(t, "failed", 1)
	u.expectError("FROM range(50000) TRANSFORM repeat('x', CASE WHEN value = 49999 THEN 2000000 ELSE 1 END) AS s INTO '"+
		failed+"'", "max.request.size")
	u.run("TRANSFORM 1 AS n INTO '" + failed + "'")
	await(t, lines(`{"n":1}`), func() string { return texts(k.Consume(t, "failed")) })
	u.expectError("FROM '"+failed+"' FOLLOW AGGREGATE count(*) AS n INTO '"+k.URL+"/counts'", "requires the key option")
	u.expectError("FROM '"+failed+"' INTO '"+k.URL+"/avro' (format = 'avro')", "cannot be written")
}
