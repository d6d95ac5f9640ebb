// Package syscalls injects errors into the system calls of one goroutine, to test code that uses
// the disk directly. It intercepts the calls with seccomp user notifications, which need no
// privileges.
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

// names lists the system calls that can be made to fail. They are the calls that package os uses to
// read and modify files.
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

// notification and response mirror the kernel's seccomp_notif and seccomp_notif_resp structs.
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

// Run executes a function in a new goroutine and calls the "fail" callback before each of that
// function's file system calls. If the callback returns a nonzero error number, the system call
// fails with it. The callback's argument n numbers the calls, starting at 1. Sync calls are not
// executed, because tests do not need them.
func Run(t testing.TB, fail func(n int, name string) syscall.Errno, run func()) {
	t.Helper()
	type started struct {
		listener int
		err      error
	}
	ended, end, err := os.Pipe() // the pipe signals completion, since the main thread never exits
	if err != nil {
		t.Fatal(err)
	}
	begun, done := make(chan started), make(chan struct{})
	begin := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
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

// RunWithoutSync calls the given function in a goroutine in which fsync and fdatasync do nothing.
func RunWithoutSync(t testing.TB, run func()) {
	t.Helper()
	failed := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		_, err := install(0, []unix.SockFilter{
			{Code: load},
			{Code: equals, K: unix.SYS_FSYNC, Jt: 2},
			{Code: equals, K: unix.SYS_FDATASYNC, Jt: 1},
			{Code: result, K: unix.SECCOMP_RET_ALLOW},
			{Code: result, K: unix.SECCOMP_RET_ERRNO}, // errno 0, so the call succeeds without running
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

// BPF instructions for seccomp filters.
const (
	// load reads a word of the seccomp data. The system call number is at offset 0, and argument i
	// is at offset 16 + 8*i.
	load   = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
	equals = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	result = unix.BPF_RET | unix.BPF_K
)

// listen installs a filter that intercepts this thread's system calls, and returns the file
// descriptor that receives the notifications.
func listen() (int, error) {
	code := []unix.SockFilter{
		{Code: load},
		{Code: equals, K: unix.SYS_NEWFSTATAT, Jf: 3},
		{Code: load, K: 16 + 3*8},
		// allow the lstat calls made by filepath.EvalSymlinks
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: unix.AT_SYMLINK_NOFOLLOW, Jf: 1},
		{Code: result, K: unix.SECCOMP_RET_ALLOW},
		{Code: load, K: 16},
	}
	for _, fd := range descriptorsOfRuntime() { // the runtime must not block on these descriptors
		code = append(code, unix.SockFilter{Code: equals, K: fd, Jf: 4}, unix.SockFilter{Code: load},
			unix.SockFilter{Code: equals, K: unix.SYS_WRITE, Jt: 1},
			unix.SockFilter{Code: equals, K: unix.SYS_READ, Jf: 1},
			unix.SockFilter{Code: result, K: unix.SECCOMP_RET_ALLOW}, unix.SockFilter{Code: load, K: 16})
	}
	code = append(code, unix.SockFilter{Code: load})
	for call := range names {
		code = append(code, unix.SockFilter{Code: equals, K: uint32(call), Jf: 1},
			unix.SockFilter{Code: result, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	code = append(code, unix.SockFilter{Code: result, K: unix.SECCOMP_RET_ALLOW})
	return install(unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, code)
}

// install installs a seccomp filter on the current thread.
func install(flags uintptr, code []unix.SockFilter) (listener int, err error) {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags,
		uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

// answer responds to seccomp notifications until the write end of the given pipe is closed.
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
			// a signal interrupted the call, which will be restarted
			if errors.Is(err, unix.EINTR) || errors.Is(err, unix.ENOENT) {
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
			if name == "close" { // the close system call releases the descriptor even if it fails
				_ = unix.Close(int(asked.arguments[0]))
			}
		case name != "sync":
			reply.continues = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
		}
		if err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&reply)); err != nil &&
			!errors.Is(err, unix.ENOENT) {
			return err
		}
	}
}

// descriptorsOfRuntime returns the file descriptors that the runtime and package os use internally:
// the poller's wakeup event and the go command's test log.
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
