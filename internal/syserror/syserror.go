// Package syserror recognizes system errors whose codes differ between operating systems. On
// Windows, package syscall defines the Unix error names, but system calls return other codes.
package syserror
