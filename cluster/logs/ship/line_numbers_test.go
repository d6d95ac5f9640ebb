package ship

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"testing"

	"github.com/klauspost/compress/gzip"

	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

func (s *scene) pack(name, text string) {
	s.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := z.Write([]byte(text))
	s.must(err)
	s.must(z.Close())
	s.write(name, b.String())
}

// TestHistory checks that files that were rotated before the shipper first started are shipped
// under the live file's name, oldest first, and that other files keep their own names.
func TestHistory(t *testing.T) {
	t.Parallel()
	s := newScene(t, "*")
	s.pack("app.log.2.gz", "one\n")
	s.write("app.log.1", "two\n")
	s.write("app.log", "three\n")
	s.write("web.log-20261221", "one\n") // the live file is created later
	s.pack("db-2026-12-20.log.gz", "one\n")
	s.write("db-2026-12-21.log", "two\n")
	s.write("db.log", "three\n")
	s.write("messages-20261221", "one\n")
	s.write("messages", "two\n")
	s.write("release-1.2", "of no log\n")
	s.start()
	want := []string{
		"app.log:1:one", "app.log:2:two", "app.log:3:three", "web.log:1:one", "db.log:1:one", "db.log:2:two",
		"db.log:3:three",
		"messages:1:one", "messages:2:two", "release-1.2:1:of no log",
	}
	s.until(want...)
	s.write("web.log", "two\n")
	s.until(append(want, "web.log:2:two")...)
}

// TestNumbersFromStore checks that numbering continues from the stored lines if the position is
// lost.
func TestNumbersFromStore(t *testing.T) {
	t.Parallel()
	s := newScene(t, "*.log")
	s.write("a.log", "one\ntwo\n")
	sh := s.start()
	s.until("a.log:1:one", "a.log:2:two")
	sh.Close()
	s.must(s.store.Remove(s.Context(), (&setShipper{shipper: sh}).positionPath()))
	s.start()
	s.until("a.log:1:one", "a.log:2:two", "a.log:3:one", "a.log:4:two") // the whole file is shipped a second time
}

// TestEarlierPosition checks that shipping resumes from a position that an earlier release wrote.
// That release numbered the lines of each file from 1.
func TestEarlierPosition(t *testing.T) {
	t.Parallel()
	s := newScene(t, "*")
	for i := range 3 {
		s.write("a.log.1", fmt.Sprintln("old", i))
	}
	s.write("a.log", "one\n")
	l := s.loop()
	s.must(l.findNewText(t.Context()))
	for _, src := range l.sources { // use each file's own name, as the earlier release did
		src.log = shippedlogs.LogPath(src.file.Name)
		l.position.Numbers[src.log] = 0
	}
	var err error
	l.pending, err = l.nextBatch(t.Context())
	s.must(err)
	s.must(l.commit(t.Context()))
	earlier := l.position
	earlier.Numbers, earlier.Logs = nil, maps.Clone(l.position.Logs)
	for id, at := range earlier.Logs {
		at.Log = ""
		earlier.Logs[id] = at
	}
	text, err := json.Marshal(earlier)
	s.must(err)
	text = bytes.Replace(text, []byte(`,"Numbers":null`), nil, 1)
	w, err := s.store.Create(t.Context(), l.positionPath(), sdfs.Replace)
	s.must(err)
	_, err = w.Write(text)
	s.must(err)
	s.must(s.store.Commit(t.Context(), w))
	l.closeSources()

	s.write("a.log.1", "late\n")
	s.write("a.log", "two\n")
	s.start()
	want := []string{
		"a.log.1:1:old 0", "a.log.1:2:old 1", "a.log.1:3:old 2", "a.log.1:4:late", "a.log:1:one", "a.log:2:two",
	}
	s.until(want...)
	s.rename("a.log.1", "a.log.2")
	s.rename("a.log", "a.log.1")
	s.write("a.log", "three\n")
	s.until(append(want, "a.log:3:three")...)
}
