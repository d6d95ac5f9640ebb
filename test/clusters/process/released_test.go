package process

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/sdfs"
)

// TestReleased checks that data stored by a released version is fully readable, both in the
// embedded store and on a cluster.
func TestReleased(t *testing.T) {
	samples := compatSamples(t)
	dir := t.TempDir()
	unpack(t, filepath.Join(samples, "store-f7d52f5.tar.zst"), dir)
	embedded, err := sdfs.Open(t.Context(), sdfs.Config{Dir: filepath.Join(dir, "emb")})
	if err != nil {
		t.Fatal(err)
	}
	whole(t, embedded.Store, filepath.Join(samples, "store-f7d52f5.sha256"))
	if err := embedded.Close(); err != nil {
		t.Error(err)
	}
	c := New(t, program(t), Options{
		Servers: 3, Before: func(dir string) { unpack(t, filepath.Join(samples, "cluster-f7d52f5.tar.zst"), dir) },
	})
	whole(t, store(t, c), filepath.Join(samples, "cluster-f7d52f5.sha256"))
}

// Jobs in cluster data written by earlier releases must resume from their checkpoints. Their
// results must then match those of the same queries run over the whole file.
func TestReleasedJobs(t *testing.T) {
	samples := compatSamples(t)
	for _, release := range []string{"80ec0ae", "993fb5a"} {
		t.Run(release, func(t *testing.T) {
			c := New(t, program(t), Options{
				Servers: 3,
				Before:  func(dir string) { unpack(t, filepath.Join(samples, "jobs-"+release+".tar.zst"), dir) },
			})
			query := func(text string) string {
				out, err := exec.Command(program(t), "--connect", c.Servers[0].Addr(), "--format", "csv", "-c",
					text).Output()
				c.must(err, text)
				return string(out)
			}
			// The first new row belongs to the window that was still open at the checkpoint.
			last := query("FROM 'logs/in.csv' AGGREGATE strftime(max(at), '%Y-%m-%d %H:%M:%S') AS at")
			rows := strings.Fields(last)[1] + " " + strings.Fields(last)[2] + ",k0,1000\n2026-03-01 12:00:00,k1,7\n"
			c.must(store(t, c).Append(t.Context(), "logs/in.csv", []byte(rows)), "append")
			for result, bounded := range map[string]string{
				"FROM 'totals.csv'": "AGGREGATE count(*) AS n, max(v) AS m BY k SORT k",
				"FROM 'minutes.csv' SORT window_end, k": "FILTER hour(at) < 12 " +
					"AGGREGATE count(*) AS n, sum(v) AS s BY tumble(at, 1m), k SORT window_end, k",
			} {
				want := query("FROM 'logs/in.csv' " + bounded)
				c.WaitUntil(result+" is up to date", 2*time.Minute, func() string {
					if got := query(result); got != want {
						return "got\n" + got + "want\n" + want
					}
					return ""
				})
			}
		})
	}
}

// compatSamples returns the directory with the data of earlier releases, or skips the test.
func compatSamples(t *testing.T) string {
	t.Helper()
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	t.Parallel()
	samples, err := filepath.Abs("../../../../shared/compat")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(samples); err != nil {
		t.Skip("the shared data is not here")
	}
	return samples
}

// whole verifies the files in a store against a list of SHA-256 checksums.
func whole(t *testing.T, s *sdfs.Store, sums string) {
	t.Helper()
	list, err := os.ReadFile(sums)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(list)) {
		want, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		data, err := readFile(t.Context(), s, name)
		if sum := sha256.Sum256(data); err != nil || hex.EncodeToString(sum[:]) != want {
			t.Errorf("%s: %d bytes, %v", name, len(data), err)
		}
	}
}

// unpack extracts a .tar.zst archive into a directory.
func unpack(t *testing.T, archive, to string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := zstd.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(to, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o755)
		} else {
			var data []byte
			if data, err = io.ReadAll(r); err == nil {
				err = os.WriteFile(path, data, 0o600)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
