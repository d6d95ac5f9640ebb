package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"
)

// tick is the unit in which Linux reports the CPU time of a process.
const tick = 10 * time.Millisecond

// processorTime returns the total CPU time used by the given processes. It returns 0 on systems
// other than Linux.
func processorTime(list []*exec.Cmd) (sum time.Duration) {
	for _, cmd := range list {
		data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", cmd.Process.Pid))
		if err != nil {
			continue
		}
		// skip the command name, which may contain spaces
		fields := bytes.Fields(data[bytes.LastIndexByte(data, ')')+1:])
		for _, at := range []int{11, 12} { // utime and stime
			ticks, _ := strconv.Atoi(string(fields[at]))
			sum += time.Duration(ticks) * tick
		}
	}
	return sum
}

func commands(sessions []*session) (list []*exec.Cmd) {
	for _, s := range sessions {
		list = append(list, s.cmd)
	}
	return list
}
