// Package syscalls has system calls of one goroutine fail, for tests of code that uses the disk directly. The kernel
// asks the test about each call (seccomp's notifications), which needs no rights.
package syscalls

import (
	"errors"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// names has the calls that can fail: those of package os that read and change files.
var names = map[int32]string{
	unix.SYS_OPENAT:          "open",
	unix.SYS_CLOSE:           "close",
	unix.SYS_NEWFSTATAT:      "stat",
	unix.SYS_FSTAT:           "stat",
	unix.SYS_GETDENTS64:      "list",
	unix.SYS_READLINKAT:      "readlink",
	unix.SYS_READ:            "read",
	unix.SYS_PREAD64:         "read",
	unix.SYS_LSEEK:           "seek",
	unix.SYS_WRITE:           "write",
	unix.SYS_PWRITE64:        "write",
	unix.SYS_COPY_FILE_RANGE: "write",
	unix.SYS_FTRUNCATE:       "truncate",
	unix.SYS_FSYNC:           "sync",
	unix.SYS_FDATASYNC:       "sync",
	unix.SYS_FCHMOD:          "chmod",
	unix.SYS_FCHOWN:          "chown",
	unix.SYS_FLOCK:           "lock",
	unix.SYS_RENAMEAT:        "rename",
	unix.SYS_RENAMEAT2:       "rename unless there is one",
	unix.SYS_LINKAT:          "link",
	unix.SYS_UNLINKAT:        "remove",
}

// notification and response are those of the kernel.
type notification struct {
	id         uint64
	pid, flags uint32
	call       int32
	arch       uint32
	at         uint64
	arguments  [6]uint64
}

type response struct {
	id        uint64
	value     int64
	errno     int32
	continues uint32
}

// Run runs a function in a goroutine whose system calls on files each ask fail first: 0 lets them pass. n counts them from 1. No sync is done, as tests need
// none.
func Run(t testing.TB, fail func(n int, name string) syscall.Errno, run func()) {
	t.Helper()
	type started struct {
		listener int
		err      error
	}
	ended, end, err := os.Pipe() // the main thread outlives its goroutine
	if err != nil {
		t.Fatal(err)
	}
	begun, done := make(chan started), make(chan struct{})
	begin := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // and never unlocked: the thread ends with the goroutine
		listener, err := listen()
		begun <- started{listener, err}
		if err == nil {
			<-begin
			run()
		}
	}()
	s := <-begun
	if s.err != nil {
		<-done
		t.Skipf("this system does not let a test answer system calls: %v", s.err)
	}
	answered := make(chan error)
	go func() { answered <- answer(s.listener, ended, fail) }()
	close(begin)
	<-done
	if err := errors.Join(end.Close(), <-answered, ended.Close(), unix.Close(s.listener)); err != nil {
		t.Error(err)
	}
}

// RunWithoutSync runs a function in a goroutine that waits for no disk.
func RunWithoutSync(t testing.TB, run func()) {
	t.Helper()
	failed := make(chan error)
	go func() {
		runtime.LockOSThread() // as in Run
		_, err := install(0, []unix.SockFilter{
			{Code: load},
			{Code: equals, K: unix.SYS_FSYNC, Jt: 2},
			{Code: equals, K: unix.SYS_FDATASYNC, Jt: 1},
			{Code: result, K: unix.SECCOMP_RET_ALLOW},
			{Code: result, K: unix.SECCOMP_RET_ERRNO}, // 0
		})
		if err == nil {
			run()
		}
		failed <- err
	}()
	if err := <-failed; err != nil {
		t.Skipf("this system does not let a test answer system calls: %v", err)
	}
}

// Instructions of a filter.
const (
	load   = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS // from the number of the call, 4 bytes, or its arguments, 8 bytes each from byte 16 on
	equals = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	result = unix.BPF_RET | unix.BPF_K
)

// listen has the kernel ask about the calls of this thread, and returns the file that its questions come from.
func listen() (int, error) {
	code := []unix.SockFilter{
		{Code: load},
		{Code: equals, K: unix.SYS_NEWFSTATAT, Jf: 3},
		{Code: load, K: 16 + 3*8},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: unix.AT_SYMLINK_NOFOLLOW, Jf: 1}, // of filepath.EvalSymlinks, for each folder of a path
		{Code: result, K: unix.SECCOMP_RET_ALLOW},
		{Code: load, K: 16},
	}
	for _, fd := range descriptorsOfRuntime() { // which cannot wait for an answer
		code = append(code, unix.SockFilter{Code: equals, K: fd, Jf: 4}, unix.SockFilter{Code: load},
			unix.SockFilter{Code: equals, K: unix.SYS_WRITE, Jt: 1}, unix.SockFilter{Code: equals, K: unix.SYS_READ, Jf: 1},
			unix.SockFilter{Code: result, K: unix.SECCOMP_RET_ALLOW}, unix.SockFilter{Code: load, K: 16})
	}
	code = append(code, unix.SockFilter{Code: load})
	for call := range names {
		code = append(code, unix.SockFilter{Code: equals, K: uint32(call), Jf: 1}, unix.SockFilter{Code: result, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	code = append(code, unix.SockFilter{Code: result, K: unix.SECCOMP_RET_ALLOW})
	return install(unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, code)
}

// install filters the system calls of this thread.
func install(flags uintptr, code []unix.SockFilter) (listener int, err error) {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

// answer answers the questions until the other end of a pipe is closed.
func answer(listener int, ended *os.File, fail func(int, string) syscall.Errno) error {
	ready := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}, {Fd: int32(ended.Fd())}}
	for n := 0; ; {
		if _, err := unix.Poll(ready, -1); errors.Is(err, unix.EINTR) {
			continue
		} else if err != nil {
			return err
		}
		if ready[0].Revents&unix.POLLIN == 0 {
			return nil
		}
		var asked notification
		if err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&asked)); err != nil {
			if errors.Is(err, unix.EINTR) || errors.Is(err, unix.ENOENT) { // a signal has interrupted the call, which asks again
				continue
			}
			return err
		}
		reply := response{id: asked.id}
		name := names[asked.call]
		n++
		errno := fail(n, name)
		switch {
		case errno != 0:
			reply.errno = -int32(errno)
			if name == "close" { // which frees the descriptor also if it fails
				_ = unix.Close(int(asked.arguments[0]))
			}
		case name != "sync":
			reply.continues = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
		}
		if err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&reply)); err != nil && !errors.Is(err, unix.ENOENT) {
			return err
		}
	}
}

// descriptorsOfRuntime returns the files that the runtime and package os write for themselves: the event that wakes the poller, and a log for the go command.
func descriptorsOfRuntime() (list []uint32) {
	log := "none"
	for _, arg := range os.Args {
		if name, ok := strings.CutPrefix(arg, "-test.testlogfile="); ok {
			log = name
		}
	}
	open, _ := os.ReadDir("/proc/self/fd")
	for _, e := range open {
		if to, _ := os.Readlink("/proc/self/fd/" + e.Name()); to == log || strings.HasPrefix(to, "anon_inode:") {
			fd, _ := strconv.Atoi(e.Name())
			list = append(list, uint32(fd))
		}
	}
	return list
}

func ioctl(fd int, what uintptr, argument unsafe.Pointer) error {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), what, uintptr(argument)); errno != 0 {
		return errno
	}
	return nil
}
