package engine

import (
	"testing"
	"testing/fstest"
)

// The lowest limit among all ancestor cgroups applies, in both cgroup v1 and v2.
func TestGroupMemory(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"none": {map[string]string{}, 0},
		"a unit": {map[string]string{
			"proc/self/cgroup": "0::/system.slice/load.service\n",
			"sys/fs/cgroup/system.slice/load.service/memory.max": "1000000\n",
			"sys/fs/cgroup/system.slice/memory.max":              "max\n",
		}, 1000000},
		"its slice": {map[string]string{
			"proc/self/cgroup": "0::/user.slice/a.scope\n", "sys/fs/cgroup/user.slice/a.scope/memory.max": "max\n",
			"sys/fs/cgroup/user.slice/memory.max": "5000\n",
		}, 5000},
		"the lower of two": {map[string]string{
			"proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "7000\n", "sys/fs/cgroup/memory.max": "3000\n",
		}, 3000},
		"a container": {map[string]string{
			"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "7000\n",
		}, 7000},
		"version 1": {map[string]string{
			"proc/self/cgroup":                                     "5:cpu,cpuacct:/x\n4:memory:/docker/ab\n0::/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes":           "9223372036854771712\n",
			"sys/fs/cgroup/memory/docker/ab/memory.limit_in_bytes": "6000\n",
		}, 6000},
		"seen from within": {map[string]string{
			"proc/self/cgroup": "4:memory:/docker/ab\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "6000\n",
		}, 6000},
	} {
		root := fstest.MapFS{}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := cgroupMemoryLimit(root); got != c.want {
			t.Errorf("%s: %d, not %d", name, got, c.want)
		}
	}
}

func TestMemoryOfMachine(t *testing.T) {
	for text, want := range map[string]int64{
		"MemTotal:       24576000 kB\nMemFree:        1000 kB\n": 24576000 << 10,
		"MemFree: 7 kB\nMemTotal: 9 kB\n":                        9 << 10, "MemTotal: much\n": 0,
		"MemTotal:\n": 0, "": 0,
	} {
		if got := memTotal(fstest.MapFS{"proc/meminfo": &fstest.MapFile{Data: []byte(text)}}); got != want {
			t.Errorf("%q: %d, not %d", text, got, want)
		}
	}
}

// Queries may use 80% of the machine's memory or of the cgroup limit, whichever is lower.
// Unreadable values are ignored.
func TestUsableMemory(t *testing.T) {
	for _, c := range []struct {
		machine, group string
		want           int64
	}{
		{"", "", 0}, {"1000", "", 819200}, {"", "5000", 4000}, {"1000", "5000", 4000}, {"1000", "2000000", 819200},
		{"much", "5000", 4000}, {"1000", "max", 819200},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::/\n")}}
		if c.machine != "" {
			root["proc/meminfo"] = &fstest.MapFile{Data: []byte("MemTotal: " + c.machine + " kB\n")}
		}
		if c.group != "" {
			root["sys/fs/cgroup/memory.max"] = &fstest.MapFile{Data: []byte(c.group + "\n")}
		}
		if got := usableMemory(root); got != c.want {
			t.Errorf("a machine with %q kB and a group with %q: %d, not %d", c.machine, c.group, got, c.want)
		}
	}
}

// The session setting overrides the engine configuration. If neither is set, cluster servers use
// their own memory size, not the client's.
func TestMemoryLimitOfSession(t *testing.T) {
	for _, tc := range []struct {
		cfg     Config
		setting string
		want    int64
	}{
		{Config{}, "", defaultMemoryLimit()}, {Config{MemoryLimit: 7}, "", 7},
		{Config{MemoryLimit: 7}, "64MiB", 64 << 20},
		{Config{Remote: true}, "", 0}, {Config{Remote: true, MemoryLimit: 7}, "", 7},
	} {
		s := New(tc.cfg).NewSession(nil)
		if tc.setting != "" {
			if err := s.Set("memory_limit", tc.setting); err != nil {
				t.Fatal(err)
			}
		}
		if got := s.memoryLimit(); got != tc.want {
			t.Errorf("configured %d, remote %t, set %q: %d, not %d",
				tc.cfg.MemoryLimit, tc.cfg.Remote, tc.setting, got, tc.want)
		}
	}
}
