// Package unprivileged runs permission tests as an unprivileged user, because root bypasses
// permission checks.
package unprivileged
