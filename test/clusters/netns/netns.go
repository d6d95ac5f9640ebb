// Package netns runs real processes in separate network namespaces that are connected by a bridge,
// and can drop packets between them. It uses netlink directly and needs no external programs. If a
// test is killed, its namespaces disappear with its process, and the next call to New removes its
// bridge.
//
// The host is also on the bridge, so a test can always dial any namespace directly, regardless of
// partitions. To observe a partition, dial from inside a namespace.
//
// The package works only on Linux and requires root, or both CAP_NET_ADMIN and CAP_SYS_ADMIN.
package netns
