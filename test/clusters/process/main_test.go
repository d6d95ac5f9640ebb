package process

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

// chaos is how long to inject each kind of fault. It is set by "make chaos", which assumes an
// otherwise idle machine and therefore enforces recovery times. In a regular test run, recovery
// times are only logged.
var chaos = flag.Duration("chaos", 0, "how long to inject each kind of fault (0 runs a few kinds once)")

var scratch string // temporary directory for the rainsql binary

// burning is an environment variable that makes the test binary spin on one core instead of running
// tests.
const burning = "RAINSQL_TEST_BURN"

func TestMain(m *testing.M) {
	if os.Getenv(burning) != "" {
		for n := uint64(1); n > 0; n += 2 { // n is always odd, so the loop never ends
		}
	}
	flag.Parse()
	var err error
	if scratch, err = os.MkdirTemp("", "rainsql-process-"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	code := m.Run()
	if err := os.RemoveAll(scratch); err != nil {
		fmt.Println(err)
		code = 1
	}
	os.Exit(code)
}

var build = sync.OnceValues(func() (string, error) {
	bin := filepath.Join(scratch, "rainsql")
	cmd := exec.Command("go", "build", "-o", bin, "github.com/rainsql/rainsql/cmd/rainsql")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return bin, nil
})

// program returns the path of the rainsql binary under test, built the way that users build it.
func program(t testing.TB) string {
	t.Helper()
	bin, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return bin
}

// long skips the test unless -chaos is set. A regular test run includes only the scenarios that
// need real disks, signals or networks and so cannot be tested in a single process.
func long(t *testing.T) {
	t.Helper()
	if *chaos == 0 {
		t.Skip("make chaos plays it")
	}
}

// again calls the given function once, or repeatedly for the duration set by -chaos.
func again(t *testing.T, do func(t *testing.T)) {
	t.Helper()
	for began := time.Now(); ; {
		do(t)
		if t.Failed() || time.Since(began) >= *chaos {
			return
		}
	}
}

// within logs a recovery time and, if -chaos is set, checks that it does not exceed the given
// limit.
func within(t *testing.T, what string, took, most time.Duration) {
	t.Helper()
	t.Logf("%s: %v", what, took.Round(10*time.Millisecond))
	if *chaos > 0 && took > most {
		t.Errorf("%s: %v, more than %v", what, took, most)
	}
}
