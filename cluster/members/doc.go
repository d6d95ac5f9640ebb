// Package members tracks which servers are alive, using SWIM gossip (hashicorp/serf). Gossip only
// raises suspicions. A node is marked down or evicted through the coordinator's log.
//
// Each incarnation of a node is a separate member, named by the node's ID and incarnation number,
// so that two runs of a node are never confused.
//
// # Failure detection
//
// Gossip messages are labeled with the cluster's ID, so that two clusters on one network do not
// mix. All servers of a cluster use the same --profile; cluster/members/timing_profile.go explains
// the timings. A server that has never been seen counts as dead from the time at which the leader
// first noticed that it was missing.
//
// The table shows the median and worst time in seconds until a dead server is first noticed. It was
// measured with 'make detection' in November 2026, on two cores with ten servers on loopback, five
// of which were killed or stopped in turn. "Busy" means one CPU-bound process per core. With
// --down-after 5s, the log marks the server down 5.0 to 5.3 s later.
//
//	profile  load  killed    stopped
//	lan      idle  6.8, 7.5  5.7, 6.3
//	lan      busy  5.7, 6.0  5.9, 9.2
//	local    idle  4.9, 7.0  4.8, 5.5
//	local    busy  4.6, 5.9  5.1, 6.3
//
// There were no false positives, even for servers that were paused for 2 s. More heavily loaded
// machines were not measured. After the leader fails, Raft elects a new one within 1.3 to 2.6 s.
package members
