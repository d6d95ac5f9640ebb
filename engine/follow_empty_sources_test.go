package engine_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// A query waits for the first rows of its source in order to infer the schema. It does not wait if
// it has an unrelated error.
func TestAwaitedSources(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := io.WriteString(w, "n\n7\n")
	check(t, errors.Join(err, w.Close()))
	const row = "n,t\n7,INT\n"
	for _, tc := range []struct {
		name, first, later, options, verbs string
		want, wrong                        string
	}{
		{name: "a.csv", first: "n,s\n", later: "7,x\n", want: row},
		{name: "a.csv", first: "n,s\n", later: "7,x\n", options: "(columns = (s STRING))", want: row},
		{name: "a.tsv", first: "n\ts\n", later: "7\tx\n", want: row},
		{name: "a.csv.gz", first: packed.String()[:12], later: packed.String()[12:], want: row},
		{name: "a.csv", later: "n\n7\n", want: row},
		{name: "a.odd", wrong: `file "a.odd" does not exist`},
		{name: "a.csv", verbs: "JOIN 'none.csv' USING (n)", wrong: `file "none.csv" does not exist`},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := engine.New(Store(disks.New()))
			store, err := e.Store(t.Context())
			check(t, err)
			if tc.first != "" {
				put(t, store.Store, tc.name, tc.first, sdfs.Replace)
			}
			h, ended := &recorder{}, make(chan error, 1)
			go func() {
				text := "FROM '" + tc.name + "' " + tc.options + " FOLLOW " + tc.verbs +
					" TRANSFORM n, typeof(n) AS t LIMIT 1"
				ended <- e.NewSession(nil).Run(t.Context(), "test", text, h)
			}()
			time.Sleep(time.Second)
			if tc.later != "" {
				put(t, store.Store, tc.name, tc.later, sdfs.Append)
			}
			time.Sleep(time.Second)
			if len(ended) == 0 {
				t.Fatalf("%s %s: it still waits", tc.name, tc.verbs)
			}
			waits := strings.Count(strings.Join(h.notices, "|"), " yet; waiting for ")
			if err := <-ended; !isError(err, tc.wrong) || h.String() != tc.want || waits != min(1, len(tc.later)) {
				t.Errorf("%s %s: %q, %v, told %q", tc.name, tc.verbs, h, err, h.notices)
			}
			check(t, e.Close())
		})
	}
}

// A query waits for a missing file until time_limit and then ends without an error.
func TestWaitEndsByTimeLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		s := engine.New(engine.Config{}).NewSession(nil)
		check(t, s.Set("time_limit", "3s"))
		if err := s.Run(t.Context(), "test", "FROM './none.csv' FOLLOW", &recorder{}); err != nil ||
			time.Since(begin) != 3*time.Second {
			t.Errorf("%v after %v", err, time.Since(begin))
		}
		check(t, s.Set("time_limit", "0s"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := s.Run(ctx, "test", "FROM './none.csv' FOLLOW", &recorder{}); !errors.Is(err,
			context.DeadlineExceeded) {
			t.Errorf("0s is no limit: %v", err)
		}
	})
}

// A query does not wait for the first CSV row if the options declare every column type.
func TestDeclaredTypesNeedNoRows(t *testing.T) {
	for columns, want := range map[string]bool{"n INT": true, "n INT, s STRING": false} {
		synctest.Test(t, func(t *testing.T) {
			e := engine.New(Store(disks.New()))
			store, err := e.Store(t.Context())
			check(t, err)
			put(t, store.Store, "a.csv", "n,s\n", sdfs.Replace)
			h := &recorder{}
			s := e.NewSession(nil)
			check(t, s.Set("time_limit", "1s"))
			check(t, s.Run(t.Context(), "test", "FROM 'a.csv' (columns = ("+columns+")) FOLLOW", h))
			if strings.Contains(strings.Join(h.notices, "|"), "waiting for rows") != want {
				t.Errorf("%s: %q", columns, h.notices)
			}
			check(t, e.Close())
		})
	}
}
