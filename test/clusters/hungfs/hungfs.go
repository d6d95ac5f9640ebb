// Package hungfs mounts a directory as a FUSE file system that can be made to hang or fail. It
// simulates an unresponsive or full disk for a real process.
//
// Access the file system from a different process than the one that mounted it, such as a child
// process. In the serving process, a page fault on a memory-mapped file (as used by bbolt) can
// deadlock with a garbage collector pause. Plain reads and writes are safe.
//
// The package works only on Linux and requires root or CAP_SYS_ADMIN.
package hungfs
