// Package wire connects the servers and clients of a cluster. It implements the port that serves
// both gRPC and Raft, with or without TLS, and the connections to other nodes.
//
// # Messages
//
// One TCP port serves gRPC and Raft. A Raft connection starts with "RAFT" and the 16-byte ID of the
// target server, and under TLS it requires a node certificate. Gossip (UDP and TCP) and HTTP have
// separate ports.
//
// A request may be sent to any server, which forwards it to the leader at most once and waits up to
// 2 s for a leader to exist. The response is either the result or one of three errors: "not leader"
// (with the leader's address), "unavailable" or "unknown". The last error means that the entry may
// have been applied. The client resolves an unknown outcome by retrying with the same client ID and
// sequence number until its deadline. If it gives up and any attempt may have reached a log, it
// reports the outcome as unknown.
//
// Requests are limited to 2 MB, responses to 16 MB, and connections to 250 concurrent calls.
// Streams use separate connections with up to 100 streams each (see Conn), so they never delay
// votes or log entries.
//
// # Unresponsive servers
//
// gRPC takes 15 s to detect a machine that has silently disappeared. A caller therefore pings a
// server after waiting 0.5 s for a response, and gives up if the ping is unanswered for 1 s (see
// Pinger). A gateway abandons a part of a query after 2 s, unless rows have already been returned.
// A client abandons a server only if another server responds. For long calls such as queries and
// uploads, the client waits 2 s, then 4 s, 8 s, and so on.
//
// A server that has had no leader for 3 s considers itself partitioned, and rejects its clients'
// queries so that they try another server. The leader assigns no tasks to a server that has missed
// heartbeats for 1.5 s. When two of five servers, including the leader, failed simultaneously,
// writes took at most 3.9 s and queries 4.2 s of simulated time (go test -v -count 12 -run
// TestLostServersHoldUpNobody ./test/clusters).
package wire
