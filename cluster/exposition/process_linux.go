package exposition

import (
	"bytes"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// clockTicks is the number of /proc time units per second on all architectures that Go supports.
const clockTicks = 100

// writeProcess writes the operating system's metrics for this process, omitting any that are
// unavailable.
func (p *Page) writeProcess() {
	if stat, err := os.ReadFile("/proc/self/stat"); err == nil {
		p.writeSelfStat(stat)
	}
	if open, err := os.ReadDir("/proc/self/fd"); err == nil {
		// exclude the descriptor used by ReadDir
		p.Gauge("process_open_fds", "Number of open file descriptors.", float64(len(open)-1))
	}
	var most unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &most) == nil {
		p.Gauge("process_max_fds", "Maximum number of open file descriptors.", float64(most.Cur))
	}
}

// writeSelfStat writes metrics from the contents of /proc/self/stat. Fields are numbered from 1, as
// in proc(5).
func (p *Page) writeSelfStat(text []byte) {
	// Field 2 is the command name in parentheses, which may itself contain spaces and parentheses.
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
	if len(fields) < 24-2 {
		return
	}
	field := func(n int) float64 {
		v, _ := strconv.ParseFloat(string(fields[n-3]), 64)
		return v
	}
	p.Counter("process_cpu_seconds_total", "Total user and system CPU time in seconds.",
		(field(14)+field(15))/clockTicks)
	p.Gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.", field(23))
	p.Gauge("process_resident_memory_bytes", "Resident memory size in bytes.", field(24)*float64(os.Getpagesize()))
	if since, ok := bootTime(); ok {
		p.Gauge("process_start_time_seconds", "Start time of the process in seconds since the Unix epoch.",
			since+field(22)/clockTicks)
	}
}

// bootTime returns the machine's boot time in seconds since the Unix epoch.
func bootTime() (float64, bool) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, false
	}
	_, after, _ := bytes.Cut(text, []byte("\nbtime "))
	line, _, _ := bytes.Cut(after, []byte("\n"))
	t, err := strconv.ParseFloat(string(line), 64)
	return t, err == nil
}
