// Package ship copies log lines into the file store exactly once, from a server's own log and from
// the files that it is configured to watch. Package shippedlogs defines how the lines are stored.
//
// The files that match one pattern form a set. Each set has a loop that follows its files and
// splits new data into batches of complete lines. Each batch is committed atomically with the
// files' read positions. After a crash, the loop resumes from those positions.
//
// Lines are lost only if they can no longer be read. This happens if a file is truncated or removed
// while the server is down, or if it is rotated by copying and then truncating it. The latter loses
// the lines that are written between the two steps.
//
// # Storage layout
//
// Lines are stored in system/logs/NODE/PATH/, in daily files, or in hourly and ten-minute files for
// busy logs. Positions are stored in system/shipping/. A server writes at most one batch per
// second. Servers that ship logs also enforce --keep-logs, including for the logs of lost servers.
// Retention uses the cluster's time rather than the local clock. If several patterns match a file,
// the first one applies, and the server's own log always comes first. If a pattern changes, its
// files are shipped again from the start. Any client with the read role can read the lines, so do
// not watch files that contain secrets.
package ship
