// Package link moves batches between tasks of one job attempt that run in different processes.
//
// A link is a gRPC stream of frames. There is one link for each attempt, edge and pair of
// processes, and the producers' process opens it. Each producer-consumer pair has its own logical
// channel within the link. A link that breaks, or whose peer violates the protocol, fails with an
// *Error at both ends, never with a query error. This ends the attempt, because nothing is
// retransmitted.
//
// # Frames
//
// A link carries column buffers in a custom frame format (exec/exchange/frame/frame.go). Between
// two processes on loopback, it transfers 2.5 to 2.8 GB/s of numbers or 2 GB/s of strings, compared
// with 1.1 GB/s for Arrow IPC over gRPC. The receiver checks all sizes before allocating and
// validates all data before use. An invalid frame ends the attempt with an error that names the
// peer. String data is sent once, no matter how many columns refer to it. If less than half of the
// data is in use, only the used part is sent.
//
// # Flow control
//
// A consumer grants credit for the messages that it has capacity for, and a producer never exceeds
// its credit. The capacity is four batches, or eight per producer if the streams are kept separate.
// A link therefore never buffers without bound, and a slow consumer delays only its own producers.
// Batches from other servers have dedicated capacity that local tasks cannot use. A consumer that
// needs no more rows sends an Enough message, which travels back the same way as its credit.
//
// If rows are delivered in file order and a row is invalid, the producer sends an error in place of
// the rest of that split. The consumer fails when it reaches that error, unless a LIMIT is
// satisfied first. If rows are not delivered in file order, the query fails immediately.
package link
