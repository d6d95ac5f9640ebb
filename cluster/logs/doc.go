// Package logs searches the log files of the servers in a cluster. Each server searches its own
// files.
//
// # What is searched
//
//   - Each server keeps its own log in logs/, in up to nine files of 64 MB. Warnings with the same
//     cause are written once a minute, with their count in the field "repeated".
//   - --since and --until filter by the timestamp of each line. A line without a timestamp inherits
//     the most recent timestamp before it. Lines need not be in order. Lines before the first
//     timestamp are skipped, as are files that were last modified more than a day before --since.
//   - 'rainsql logs' sorts lines in a 32 MB buffer on each server, so a line that is more than 32
//     MB out of place appears late. It truncates lines at 1 MB. For a server that is down or
//     removed, it shows the logs that the server shipped earlier.
//   - 'rainsql grep' prints lines of any length in full. For lines longer than 1 MB, -o searches
//     each chunk separately, and -w, \b, \< and \> have no effect.
package logs
