// Package op defines the contract between operators and the tasks that run them.
//
// A task pushes batches through a chain of operators on one goroutine. Each operator pushes its
// results to the next through an Output. The end of an input is signaled the same way, after its
// last batch. A continuous query runs as a sequence of bounded queries.
//
// # Values and memory
//
//   - types.Type is a value's logical type, and the Arrow type is its memory layout. STRING columns
//     are either dictionary codes or views into the file chunk that they were read from. Strings
//     are copied only when an operator retains them (in a sort or as a group key), or when a few
//     rows would keep a whole chunk alive at an exchange.
//   - A batch has an optional selection, so FILTER copies nothing. A batch passed to Push is
//     borrowed, and its creator releases it. Freed memory is reused by the query's later batches
//     (expr/vec/recycle). End-to-end tests overwrite freed memory and use a checked allocator that
//     must end at zero.
//   - Each operator accounts for the memory that it holds (op.Account), and the operators of a
//     query share memory_limit. Once three quarters of the limit are in use, operators that can
//     spill do so. If an operator that cannot spill exceeds the limit, the query fails with an
//     error that names the operator. Batches in transit between tasks are not counted, so batches
//     of wide rows are split to about 1 MB (operators.Project).
//   - The body of a lambda is an ordinary expression. It is evaluated over the elements of all
//     lists in a batch, 8,192 at a time, and can refer to the columns of the enclosing rows
//     (expr/listlambda.go).
//   - A function whose result can be much larger than its input requests the memory from its
//     allocator first (vec.MeteredAllocator). Every new function must be added to one of the two
//     lists in engine/limits/growth_test.go. A function that can take very long for one row, such
//     as a regular expression match or a sort of a long list, checks Env.Stop periodically.
//   - Allocations of 64 KB or more bypass the Go heap (expr/vec/offheap). They are returned to the
//     operating system as soon as they are freed, and can grow without copying. The remaining heap
//     is small, so garbage is collected less often than by default
//     (cmd/rainsql/garbage_collection.go), unless GOGC is set.
//   - The hash of a key (vec.Hash) is stable: equal values have the same hash in every layout and
//     on every machine. Exchanges use its highest bits, hash tables use the bits from the middle
//     up, and spill partitions use the lower half.
package op
