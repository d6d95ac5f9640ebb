// Package wire connects the servers and clients of a cluster: it has the one port that speaks
// gRPC and raft, with TLS or without, and the connections to other nodes.
//
// # Messages
//
// One TCP port speaks gRPC and raft (RAFT and the 16 bytes of a server's id; under TLS only for certificates of servers).
// Gossip (UDP and TCP) and HTTP have ports of their own.
//
// A request may go to any server, which forwards it once to the leader and waits 2 s for one. The answer is the result, not
// leader with its address, unavailable, or unknown: the entry may have been applied. The client repeats the request with the
// same client and sequence until its deadline, which settles that. If it gives up and any of its tries may have reached a
// log, it says so.
//
// A request has 2 MB at most, an answer 16 MB, a connection 250 calls at once. Streams have connections of their own, 100 on
// each (wire.Conn), so they hold up no vote or entry.
//
// Lost servers. gRPC takes 15 s to notice a machine that is gone without a sign. So whoever waits for a server's answer asks
// after 0.5 s whether it is there, and gives it up after 1 s (wire.Pinger). A gateway gives up a part of a query after 2 s,
// unless rows were handed out. A client gives up a server only if another has answered, and long calls (a query, an upload)
// after 2 s, then 4 s, 8 s …
//
// A server without a leader for 3 s takes itself for cut off and hands its clients' queries back, so that they ask another.
// The leader gives no task to a server that leaves heartbeats unanswered for 1.5 s. With the leader and another of five
// servers gone at once, writes took 3.9 s at most and queries 4.2 s (go test -v -count 12 -run TestLostServersHoldUpNobody
// ./test/clusters, in scripted time).
package wire
