package engine

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
)

// MachineMemory returns the number of bytes that queries in this process may use: 80% of the
// machine's memory or of the process's cgroup limit. It returns 0 if neither can be determined.
func MachineMemory() int64 { return defaultMemoryLimit() }

var defaultMemoryLimit = sync.OnceValue(func() int64 { return usableMemory(os.DirFS("/")) })

func usableMemory(root fs.FS) int64 {
	total := cgroupMemoryLimit(root)
	if n := memTotal(root); n > 0 && (total == 0 || n < total) {
		total = n
	}
	return total / 10 * 8
}

// cgroupMemoryLimit returns the lowest memory limit of this process's cgroups, or 0 if there is no
// limit. Containers and systemd units with MemoryMax set such a limit, and the kernel kills a
// process that exceeds the limit.
func cgroupMemoryLimit(root fs.FS) (least int64) {
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(groups)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // the line format is number:controllers:path
		if len(parts) < 3 {
			continue
		}
		mount, file := "sys/fs/cgroup", "memory.max" // cgroup v2
		if parts[1] != "" {
			mount, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
		}
		if parts[1] != "" && !strings.Contains(","+parts[1]+",", ",memory,") {
			continue
		}
		for group := path.Clean("/" + parts[2]); ; group = path.Dir(group) {
			if n := fileNumber(root, path.Join(mount, group, file)); n > 0 && (least == 0 || n < least) {
				least = n
			}
			if group == "/" {
				break
			}
		}
	}
	return least
}

func fileNumber(root fs.FS, name string) int64 {
	b, err := fs.ReadFile(root, name)
	if err != nil {
		return 0
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	if err != nil {
		return 0 // the file contains "max", which means no limit
	}
	return n
}

func memTotal(root fs.FS) int64 {
	b, err := fs.ReadFile(root, "proc/meminfo")
	if err != nil {
		return 0
	}
	for line := range bytes.Lines(b) {
		fields := bytes.Fields(line)
		if len(fields) >= 2 && string(fields[0]) == "MemTotal:" {
			kb, err := strconv.ParseInt(string(fields[1]), 10, 64)
			if err != nil {
				return 0
			}
			return kb << 10
		}
	}
	return 0
}
