package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/syserror"
)

// killDelay is how long a program's children may keep writing after the program exits.
var killDelay = 500 * time.Millisecond

// maxPendingRows is the number of batches that may be queued on either side of the program.
const maxPendingRows = 2

// A process is a running program, with one goroutine that writes to it, one that reads from it, and
// one that waits for it to exit. The goroutine that pushes rows also consumes the output, which
// prevents deadlock.
type process struct {
	p      *connect.Program
	cmd    *exec.Cmd
	stdin  *os.File
	stdout *os.File
	stderr *outputTail

	in          chan columnRows
	out         chan connect.Batch
	inputClosed chan struct{} // closed when the program stops accepting input
	done        chan struct{} // closed when the output has ended and the program has exited
	failure     error         // the program's error; valid once the done channel is closed
	rowsRead    int64         // number of rows read from the program

	stop    func() bool
	closeIn sync.Once
	kill    sync.Once
	exited  atomic.Bool
	// set once killDelay has expired; after that, only buffered output is read
	late    atomic.Bool
	cause   atomic.Pointer[connect.ProgramError] // reason the program was killed
	alive   *time.Timer                          // fires if the program makes no progress within its timeout
	writing sync.WaitGroup
}

// columnRows is a batch of rows to send to the program.
type columnRows struct {
	cols []arrow.Array
	n    int
}

func (r columnRows) release() {
	for _, c := range r.cols {
		c.Release()
	}
}

// Start starts a program. The program runs until Finish or Close is called, or ctx is done.
func Start(ctx context.Context, p *connect.Program, mem memory.Allocator) (connect.Process, error) {
	path, err := FindExecutable(p.Path)
	if err != nil {
		return nil, err
	}
	r := &process{
		p: p, cmd: exec.Command(path, p.Args...), stderr: &outputTail{},
		in: make(chan columnRows), out: make(chan connect.Batch, maxPendingRows),
		inputClosed: make(chan struct{}), done: make(chan struct{}),
	}
	r.cmd.Args[0] = p.Path
	r.cmd.Stderr = r.stderr
	r.cmd.WaitDelay = killDelay // needed in case the program's children hold standard error open
	ownGroup(r.cmd)
	started, ready := make(chan error), make(chan struct{})
	go func() {
		// Linux kills the program when the thread that started it exits (Pdeathsig), so keep this
		// thread alive for as long as the program runs.
		runtime.LockOSThread()
		err := r.start()
		started <- err
		if err != nil {
			return
		}
		<-ready
		r.supervise(mem)
	}()
	if err := <-started; err != nil {
		return nil, &connect.ProgramError{Program: p.Path, Msg: "cannot be run: " + withoutProgramName(err)}
	}
	if p.Timeout > 0 {
		r.alive = time.AfterFunc(p.Timeout, r.killIfIdle)
	}
	r.stop = context.AfterFunc(ctx, func() { r.end(nil) })
	r.writing.Add(1)
	go r.write()
	close(ready)
	return r, nil
}

// start creates the pipes and starts the process.
func (r *process) start() error {
	childIn, stdin, err := os.Pipe()
	if err != nil {
		return err
	}
	stdout, childOut, err := os.Pipe()
	if err != nil {
		return errors.Join(err, childIn.Close(), stdin.Close())
	}
	r.cmd.Stdin, r.cmd.Stdout = childIn, childOut
	err = r.cmd.Start()
	err = errors.Join(err, childIn.Close(), childOut.Close())
	if err != nil {
		return errors.Join(err, stdin.Close(), stdout.Close())
	}
	r.stdin, r.stdout = stdin, stdout
	return nil
}

func withoutProgramName(err error) string {
	if pe, ok := errors.AsType[*os.PathError](err); ok {
		return pe.Err.Error()
	}
	return err.Error()
}

// supervise reads all of the program's output and then records how the program exited.
func (r *process) supervise(mem memory.Allocator) {
	exited := make(chan error, 1)
	leftBehind := time.AfterFunc(time.Hour, func() {
		killGroup(r.cmd)
		r.late.Store(true)
		r.interruptPipes()
	})
	leftBehind.Stop()
	go func() {
		err := r.cmd.Wait()
		r.exited.Store(true)
		if errors.Is(err, exec.ErrWaitDelay) {
			leftBehind.Reset(0)
		} else {
			leftBehind.Reset(killDelay) // the program's children may keep standard output open
		}
		exited <- err
	}()
	readErr := r.read(mem)
	if readErr != nil {
		r.end(nil)
	}
	status := <-exited
	leftBehind.Stop()
	r.stop()
	if r.alive != nil {
		r.alive.Stop()
	}
	r.failure = r.exitError(status, readErr)
	_ = r.stdout.Close() // the output has already been fully read
	close(r.done)
}

// exitError returns the program's error, if any. The reason why the program was killed has the
// highest priority, followed by its exit status, and then by any error from reading its output.
func (r *process) exitError(status, readErr error) error {
	if why := r.cause.Load(); why != nil {
		return why
	}
	e := &connect.ProgramError{Program: r.p.Path, Stderr: r.stderr.String()}
	exit, ended := errors.AsType[*exec.ExitError](status)
	signalled, signal := ended && !exit.Exited(), ""
	if signalled {
		signal = exit.String()
	}
	switch {
	case ended && exit.Exited():
		e.Msg = fmt.Sprintf("exited with status %d", exit.ExitCode())
		return e
	case signalled && readErr == nil:
		e.Msg = "was terminated by " + signal
		return e
	case readErr != nil:
		e.Msg = "cannot read its output: " + readErr.Error()
		return e
	case status != nil && !errors.Is(status, exec.ErrWaitDelay):
		e.Msg = status.Error()
		return e
	}
	return nil
}

// killIfIdle kills a program that has neither read nor written within the timeout.
func (r *process) killIfIdle() {
	r.end(&connect.ProgramError{
		Program: r.p.Path, Stderr: r.stderr.String(),
		Msg:  fmt.Sprintf("did not read or write anything for %s", r.p.Timeout),
		Hint: "increase the timeout option",
	})
}

func (r *process) noteActivity() {
	if r.alive != nil {
		r.alive.Reset(r.p.Timeout)
	}
}

// end kills the program's process group.
func (r *process) end(cause *connect.ProgramError) {
	r.kill.Do(func() {
		if cause != nil {
			r.cause.Store(cause)
		}
		if !r.exited.Load() {
			killGroup(r.cmd)
		}
		r.interruptPipes()
	})
}

// maxPipeBytes is the largest pipe buffer that Linux allows an unprivileged process.
const maxPipeBytes = 1 << 20

// programOutput reads the program's standard output. After killDelay expires, it still returns the
// data buffered in the pipe but does not wait for more.
type programOutput struct {
	r    *process
	left int // number of bytes that may still be read after killDelay, in case a child keeps writing
}

// Read implements io.Reader.
func (w *programOutput) Read(p []byte) (int, error) {
	if !w.r.late.Load() {
		n, err := w.r.stdout.Read(p)
		w.r.noteActivity()
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
	}
	if !w.r.late.Load() || w.left == 0 {
		return 0, io.EOF // the exit status determines whether this is an error
	}
	n, err := readAvailable(w.r.stdout, p[:min(len(p), w.left)])
	w.left -= n
	return n, err
}

// interruptPipes cancels blocked reads and writes, even if other processes hold the pipes open.
func (r *process) interruptPipes() {
	past := time.Unix(1, 0)
	_ = r.stdout.SetReadDeadline(past)
	_ = r.stdin.SetWriteDeadline(past)
}

// Push implements connect.Process.
func (r *process) Push(ctx context.Context, cols []arrow.Array, n int, emit func(*connect.Batch) error) (bool, error) {
	next := columnRows{cols: append([]arrow.Array(nil), cols...), n: n}
	for _, c := range cols {
		vec.PrepareForSharing(c)
		c.Retain()
	}
	for {
		select {
		case r.in <- next:
			return true, nil
		case b, ok := <-r.out:
			if !ok {
				next.release()
				<-r.done
				return false, r.failure
			}
			if err := emitAndRelease(&b, emit); err != nil {
				next.release()
				return false, err
			}
		case <-r.inputClosed:
			next.release()
			return false, nil
		case <-ctx.Done():
			next.release()
			return false, context.Cause(ctx)
		}
	}
}

func emitAndRelease(b *connect.Batch, emit func(*connect.Batch) error) error {
	defer b.Release()
	return emit(b)
}

// Finish implements connect.Process.
func (r *process) Finish(ctx context.Context, emit func(*connect.Batch) error) error {
	r.closeIn.Do(func() { close(r.in) })
	for {
		select {
		case b, ok := <-r.out:
			if !ok {
				<-r.done
				return r.failure
			}
			if err := emitAndRelease(&b, emit); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Close implements connect.Process.
func (r *process) Close() error {
	r.closeIn.Do(func() { close(r.in) })
	select {
	case <-r.done:
	default:
		r.end(nil)
	}
	for b := range r.out {
		b.Release()
	}
	<-r.done
	r.writing.Wait()
	return nil
}

// brokenPipe reports whether err means that the other end no longer accepts data.
func brokenPipe(err error) bool {
	return syserror.IsBrokenPipe(err) || errors.Is(err, os.ErrClosed) || errors.Is(err, os.ErrDeadlineExceeded) ||
		errors.Is(err, io.ErrClosedPipe)
}
