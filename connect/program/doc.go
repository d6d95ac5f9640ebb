// Package program pipes rows through external programs, which read rows from standard input and
// write rows to standard output.
//
// Each program runs in its own process group. The group is killed when the query ends, or half a
// second after the program exits if a child still holds its output open. Because programs may have
// side effects, a query that fails does not rerun its program to search for an earlier error.
// However, a retried epoch of a continuous query does run the program again.
package program
