package clusters

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
)

// quotedRows is the number of rows in quotedFile.
const quotedRows = 6000

// quotedFile returns a CSV file with difficult quoted fields: embedded LF and CRLF line endings,
// content that looks like rows, doubled quotes, and a field that spans several splits.
func quotedFile() (text []byte, sum int64) {
	var b bytes.Buffer
	b.WriteString("n,text\r\n")
	for i := range quotedRows {
		sum += int64(i)
		switch {
		case i == quotedRows/2:
			fmt.Fprintf(&b, "%d,\"%s\"\n", i, strings.Repeat("1000000,\"\"x\"\"\n", 5000))
		case i%5 == 0:
			fmt.Fprintf(&b, "%d,\"\"\"\r\n2000000,\"\"\r\n\"\r\n", i)
		case i%5 == 1:
			fmt.Fprintf(&b, "%d,\"a\n3000000,b\n\"\n", i)
		case i%5 == 2:
			fmt.Fprintf(&b, "%d,\"\"\n", i)
		default:
			fmt.Fprintf(&b, "%d,plain\n", i)
		}
	}
	return b.Bytes(), sum
}

const quotedQuery = "FROM 'quoted.csv' AGGREGATE count(*) AS c, sum(n) AS s, sum(_line) AS l"

// quotedAnswer returns the expected result of quotedQuery.
func quotedAnswer(text []byte, sum int64) string {
	line, lines, quoted := int64(1), int64(0), false
	begin := true
	for _, c := range text[bytes.IndexByte(text, '\n')+1:] {
		if begin {
			lines += line + 1
			begin = false
		}
		switch c {
		case '"':
			quoted = !quoted
		case '\n':
			line++
			begin = !quoted
		}
	}
	return fmt.Sprintf("c,s,l\n%d,%d,%d\n", quotedRows, sum, lines)
}

// TestQuotesLoseServer kills, freezes or isolates a server at various points while the servers are
// counting CSV quotes and exchanging the counts. The result must be correct, and no server may wait
// forever for counts from the failed server.
func TestQuotesLoseServer(t *testing.T) {
	text, sum := quotedFile()
	want := quotedAnswer(text, sum)
	hurts := []struct {
		name       string
		hurt, heal func(c *Cluster, s *Server)
	}{{"killed", killed, started}, {"frozen", frozen, thawed}, {"cut off", cutOff, healed}}
	for i, tc := range hurts {
		t.Run(tc.name, func(t *testing.T) {
			five(t, func(t *testing.T, c *Cluster) {
				s := files.OpenStore(c.Client())
				defer s.Close()
				c.slowScans(20 * time.Millisecond)
				cl := c.Client()
				for round := range 4 {
					Put(t, s, "quoted.csv", text) // rewrite the file to invalidate cached quote counts
					out := fmt.Sprintf("out%d.csv", round)
					h := newRows()
					close(h.gate)
					done := asking(c, c.Client(0, 1, 2, 3, 4), t.Context(), "FROM 'quoted.csv' TEE INTO '"+out+"'"+
						strings.TrimPrefix(quotedQuery, "FROM 'quoted.csv'")+" INTO 'sum.csv'", h)
					c.WaitUntil("it runs", time.Minute, func() bool {
						list := listJobs(t, cl)
						return len(list) > round && list[round].GetStatus() == "running"
					})
					time.Sleep(time.Duration(10+40*round) * time.Millisecond)
					victim := c.Servers[1+(i+round)%4] // choose any server except the gateway
					tc.hurt(c, victim)
					began := time.Now()
					if err := <-done; err != nil {
						t.Fatal(err)
					}
					t.Logf("round %d: %d attempts, %v", round, last(t, cl).GetAttempts(), time.Since(began))
					tc.heal(c, victim)
					c.WaitReady()
					if got := string(get(t, s, "sum.csv")); got != want {
						t.Errorf("round %d: %q, want %q", round, got, want)
					}
					if got := get(t, s, out); !slices.Equal(numbersOf(got), numbersOf(text)) {
						t.Errorf("round %d: the copy of %d bytes has others", round, len(got))
					}
				}
				c.slowScans(0)
				(<-ask(t, c, 1, 6, quotedQuery)).want(t, want, "")
				c.idle()
			})
		})
	}
}

// numbersOf returns the first field of each row, in file order.
func numbersOf(text []byte) (list []string) {
	quoted, from := false, 0
	for i, c := range text {
		switch {
		case c == '"':
			quoted = !quoted
		case c == '\n' && !quoted:
			row := text[from:i]
			list = append(list, string(row[:bytes.IndexByte(row, ',')]))
			from = i + 1
		}
	}
	return list
}

// TestQuotesOfChangedFile appends to, replaces or removes a file while its quotes are being
// counted, with and without killing a server. The query must either see the original contents or
// fail with a clear error.
func TestQuotesOfChangedFile(t *testing.T) {
	text, sum := quotedFile()
	want := quotedAnswer(text, sum)
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		for _, kill := range []bool{false, true} {
			for name, change := range map[string]func() error{
				"append":  func() error { return s.Append(t.Context(), "quoted.csv", []byte("7,\"open")) },
				"remove":  func() error { return s.Remove(t.Context(), "quoted.csv") },
				"replace": func() error { Put(t, s, "quoted.csv", []byte("n,text\n1,\"\n")); return nil },
			} {
				Put(t, s, "quoted.csv", text)
				Put(t, s, "copy.csv", []byte("before"))
				Put(t, s, "sum.csv", []byte("before"))
				c.slowScans(20 * time.Millisecond)
				done := ask(t, c, 0, 6, "FROM 'quoted.csv' TEE INTO 'copy.csv'"+
					strings.TrimPrefix(quotedQuery, "FROM 'quoted.csv'")+" INTO 'sum.csv'")
				c.WaitUntil("a part reads", time.Minute, func() bool {
					return c.Servers[3].Node().Worker().RunningParts() > 0
				})
				time.Sleep(70 * time.Millisecond)
				if err := change(); err != nil {
					t.Fatal(err)
				}
				if kill {
					c.Servers[3].Kill()
				}
				a := <-done
				t.Log(name, kill, a.err)
				copied, summed := get(t, s, "copy.csv"), string(get(t, s, "sum.csv"))
				switch {
				case a.err == nil && (summed != want || !slices.Equal(numbersOf(copied), numbersOf(text))):
					t.Errorf("%s: %q, a copy of %d bytes", name, summed, len(copied))
				case a.err != nil && (summed != "before" || string(copied) != "before" || name == "append"):
					t.Errorf("%s: %v, and yet %q, %d bytes", name, a.err, summed, len(copied))
				}
				if kill {
					c.Servers[3].Start()
					c.WaitReady()
					c.untilAlive(c.Servers[3])
				}
			}
		}
	})
}

// TestQuotesRemembered checks that cached quote counts are reused by later queries, but only for
// the range that they cover and never for a different file with the same name.
func TestQuotesRemembered(t *testing.T) {
	text, _ := quotedFile()
	half := bytes.Index(text, []byte("\n3000,")) + 1
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		check := func(text []byte) {
			t.Helper()
			sum, rows := 0, numbersOf(text)[1:]
			for _, n := range rows {
				i, err := strconv.Atoi(n)
				if err != nil {
					t.Fatal(err)
				}
				sum += i
			}
			for server := range 3 {
				(<-ask(t, c, server, 6, "FROM 'quoted.csv' AGGREGATE count(*) AS c, sum(n) AS s")).want(t,
					fmt.Sprintf("c,s\n%d,%d\n", len(rows), sum), "")
			}
		}
		Put(t, s, "quoted.csv", text[:half])
		check(text[:half])
		if err := s.Append(t.Context(), "quoted.csv", text[half:]); err != nil {
			t.Fatal(err)
		}
		check(text)
		// shift the data so that different splits start inside quotes
		moved := slices.Concat([]byte("n,text\n9,"), bytes.Repeat([]byte("x"), 30_000),
			text[bytes.IndexByte(text, '\n'):])
		Put(t, s, "quoted.csv", moved)
		check(moved)
	})
}

// TestQuotesOfManyJobs runs concurrent jobs that count the quotes of the same file. Some jobs stop
// early, and some are so slow that the others stop waiting for them. All jobs must finish with the
// correct result.
func TestQuotesOfManyJobs(t *testing.T) {
	long(t)
	text, sum := quotedFile()
	want := quotedAnswer(text, sum)
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		put(t, s, "more/short.csv", []byte("n,text\n0,\"a\nb\"\n"))
		for _, slow := range []time.Duration{0, 50 * time.Millisecond, 2 * time.Second} {
			Put(t, s, "quoted.csv", text) // rewrite the file to invalidate cached quote counts
			Put(t, s, "more/quoted.csv", text)
			c.slowScans(slow)
			c.Servers[2].SlowScan(5 * slow)
			var sums, others []<-chan answer
			for i := range 6 {
				sums = append(sums, ask(t, c, i%5, 2+i, quotedQuery))
				others = append(others, ask(t, c, i%5, 6, []string{
					"FROM 'quoted.csv' TRANSFORM n LIMIT 3",
					"FROM 'quoted.csv' FILTER n = 5000 TRANSFORM n LIMIT 1",
					"FROM 'more/*.csv' AGGREGATE count(*) AS c, sum(n) AS s",
					"FROM 'quoted.csv' SORT n DESC LIMIT 1 TRANSFORM n",
					"FROM 'quoted.csv' TRANSFORM 1 // (n - 5990) AS x INTO 'never.csv'",
					"FROM 'quoted.csv' FILTER text = 'plain' TRANSFORM n INTO 'plain.csv'",
				}[i]))
			}
			for _, ch := range sums {
				(<-ch).want(t, want, "")
			}
			for i, a := range []answer{
				{rows: "n\n0\n1\n2\n"}, {rows: "n\n5000\n"}, {rows: fmt.Sprintf("c,s\n%d,%d\n", quotedRows+1, sum)},
				{rows: fmt.Sprintf("n\n%d\n", quotedRows-1)},
				{err: errors.New("division by zero")}, {},
			} {
				why := ""
				if a.err != nil {
					why = a.err.Error()
				}
				(<-others[i]).want(t, a.rows, why)
			}
			c.idle()
			var plain strings.Builder
			plain.WriteString("n\n")
			for i := range quotedRows {
				if i%5 > 2 {
					fmt.Fprintln(&plain, i)
				}
			}
			if got := string(get(t, s, "plain.csv")); got != plain.String() {
				t.Errorf("plain.csv has %d bytes, want %d", len(got), plain.Len())
			}
		}
	})
}
