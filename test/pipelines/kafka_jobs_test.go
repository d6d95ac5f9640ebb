package pipelines

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/rainsql/rainsql/test/services"
)

func TestKafkaJobs(t *testing.T) {
	t.Parallel()
	k := services.StartKafka(t)
	owner, _ := newCluster(t, 1, []string{k.URL})
	consume := func(t *testing.T, topic string) func() string {
		return func() string { return sorted(texts(k.Consume(t, topic))) }
	}

	t.Run("new partitions and the consumer group", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "growing", 1)
		k.Produce(t, "growing", messages(0, `{"n":1}`)...)
		u.run("CREATE JOB growing AS FROM '" + topic + "' FOLLOW INTO '" + k.URL + "/copy'")
		await(t, lines(`{"n":1}`), consume(t, "copy"))
		_, err := k.Admin.CreatePartitions(t.Context(), 1, "growing")
		check(t, err)
		await(t, "2", func() string {
			ends, _ := k.Admin.ListEndOffsets(t.Context(), "growing")
			return fmt.Sprint(len(ends["growing"]))
		})
		k.Produce(t, "growing", messages(1, `{"n":2}`, `{"n":3}`)...)
		await(t, lines(`{"n":1}`, `{"n":2}`, `{"n":3}`), consume(t, "copy"))
		await(t, "1 2", func() string {
			offsets, _ := k.Admin.FetchOffsets(t.Context(), "rainsql-growing")
			return fmt.Sprint(offsets["growing"][0].At, offsets["growing"][1].At)
		})
	})

	t.Run("a watermark for each partition", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "timed", 2)
		at := func(clock string) string { return `{"at":"2026-01-01T` + clock + `:00Z"}` }
		k.Produce(t, "timed", messages(0, at("10:00"), at("12:00"))...)
		u.run("CREATE JOB timed AS FROM '" + topic + "' FOLLOW EVENT TIME at IDLE 1h AGGREGATE count(*) AS n BY tumble(at, 1h) " +
			"TRANSFORM hour(window_start) AS hour, n INTO '" + k.URL + "/hours'")
		await(t, "2", func() string {
			offsets, _ := k.Admin.FetchOffsets(t.Context(), "rainsql-timed")
			return fmt.Sprint(offsets["timed"][0].At)
		})
		k.Produce(t, "timed", messages(1, at("10:30"), at("11:00"))...)
		await(t, lines(`{"hour":10,"n":2}`), consume(t, "hours"))
	})

	t.Run("an updating result", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "users", 1)
		k.Produce(t, "users", messages(0, `1={"plan":"free"}`, `2={"plan":"pro"}`)...)
		u.run("CREATE JOB plans AS FROM '" + topic + "' (key = _key) FOLLOW AGGREGATE count(*) AS n BY plan " +
			"INTO '" + k.URL + "/plans' (key = plan, format = 'text')")
		await(t, lines("free=1", "pro=1"), consume(t, "plans"))
		k.Produce(t, "users", messages(0, `1={"plan":"pro"}`)...)
		await(t, lines("free=", "free=1", "pro=1", "pro=2"), consume(t, "plans"))
		k.Produce(t, "users", messages(0, "2=")...)
		await(t, lines("1"), func() string { return compacted(k.Consume(t, "plans")) })
	})

	t.Run("lost messages", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "lossy", 1)
		job := "CREATE OR REPLACE JOB lossy AS FROM '" + topic + "' %s FOLLOW INTO 'lossy.csv'"
		k.Produce(t, "lossy", messages(0, `{"n":1}`)...)
		u.run(fmt.Sprintf(job, ""))
		u.awaitRows("FROM 'lossy.csv'", "1")
		u.pause("lossy")
		k.Produce(t, "lossy", messages(0, `{"n":2}`, `{"n":3}`)...)
		var start kadm.Offsets
		start.AddOffset("lossy", 0, 2, -1)
		_, err := k.Admin.DeleteRecords(t.Context(), start)
		check(t, err)
		u.run("RESUME JOB lossy")
		u.awaitOutput("job show lossy", "offsets 1 to 1 of partition 0 were deleted")
		u.run(fmt.Sprintf(job, "(on_data_loss = 'skip')"))
		u.awaitRows("FROM 'lossy.csv'", "1", "3")

		u.run(fmt.Sprintf(job, ""))
		_, err = k.Admin.DeleteTopic(t.Context(), "lossy")
		check(t, err)
		k.CreateTopic(t, "lossy", 1)
		k.Produce(t, "lossy", messages(0, `{"n":4}`)...)
		u.awaitOutput("job show lossy", "deleted and created again")
		u.run(fmt.Sprintf(job, "(on_data_loss = 'skip')"))
		u.awaitRows("FROM 'lossy.csv'", "1", "3", "4")
	})

	t.Run("edits", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "edited", 1)
		k.Produce(t, "edited", messages(0, `1={"n":1}`)...)
		job := "CREATE OR REPLACE JOB edited AS FROM '" + topic + "%s' (key = _key) FOLLOW %s INTO '" + k.URL +
			"/edited-copy' (key = n, format = 'text')"
		u.run(fmt.Sprintf(job, "", ""))
		await(t, lines("1=1"), consume(t, "edited-copy"))
		k.Produce(t, "edited", messages(0, "2=noise", `3={"n":3}`)...)
		u.awaitOutput("job show edited", "offset 1")
		u.run(fmt.Sprintf(job, "", "REJECTS INTO 'edited.csv'"))
		await(t, lines("1=1", "3=3"), consume(t, "edited-copy"))
		u.expect("SELECT text FROM 'edited.csv'", "noise")

		job = "CREATE OR REPLACE JOB moved AS FROM '" + topic + "%s' (on_error = 'skip') FOLLOW INTO 'moved.csv'"
		u.run(fmt.Sprintf(job, ""))
		u.awaitRows("FROM 'moved.csv'", "1", "3")
		u.run(fmt.Sprintf(job, "?security.protocol=PLAINTEXT"))
		k.Produce(t, "edited", messages(0, `4={"n":4}`)...)
		u.awaitRows("FROM 'moved.csv'", "1", "3", "4")
	})

	t.Run("too many rejected rows", func(t *testing.T) {
		u, topic := owner.in(t), k.CreateTopic(t, "noisy", 1)
		k.Produce(t, "noisy", messages(0, `{"n":1}`, "noise")...)
		u.run("CREATE JOB noisy AS FROM '" + topic + "' FOLLOW REJECTS INTO 'noise.csv' INTO 'signal.csv'")
		u.awaitOutput("status", "noisy", "1 of the last 2 rows were invalid")
		u.expect("SELECT position, text FROM 'noise.csv'", "1,noise")
	})

	t.Run("a forbidden broker", func(t *testing.T) {
		other := httptest.NewServer(http.NotFoundHandler())
		defer other.Close()
		owner.in(t).expectError("CREATE JOB forbidden AS FROM '"+k.URL+"/growing' FOLLOW INTO 'kafka://"+
			other.Listener.Addr().String()+"/out'", "--allow-places")
	})
}
