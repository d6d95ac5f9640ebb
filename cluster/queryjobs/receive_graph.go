package queryjobs

import (
	"fmt"
	"math"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/planner/dag"
)

// graphMessageBytes is the chunk size for sending a graph, which may exceed the maximum message
// size.
const graphMessageBytes = 1 << 20

// SendGraph sends an encoded graph in chunks.
func SendGraph(data []byte, send func(piece []byte) error) error {
	for len(data) > 0 {
		n := min(len(data), graphMessageBytes)
		if err := send(data[:n]); err != nil {
			return err
		}
		data = data[n:]
	}
	return nil
}

// receiveGraph receives and decodes a graph with the given encoded size.
func receiveGraph(size int64, next func() ([]byte, error)) (*dag.Graph, error) {
	data, err := receiveEncodedGraph(size, next)
	if err != nil {
		return nil, err
	}
	return decodeGraph(data)
}

// receiveEncodedGraph receives an encoded graph of the given size.
func receiveEncodedGraph(size int64, next func() ([]byte, error)) ([]byte, error) {
	if size <= 0 || size > dag.MaxWireBytes {
		return nil, status.Errorf(codes.InvalidArgument, "invalid graph size %d: must be between 1 and %d bytes",
			size, dag.MaxWireBytes)
	}
	var data []byte // do not preallocate, because the declared size may be wrong
	for int64(len(data)) < size {
		piece, err := next()
		if err != nil {
			return nil, err
		}
		if len(piece) == 0 || int64(len(data)+len(piece)) > size {
			return nil, status.Error(codes.InvalidArgument, "the graph does not match its declared size")
		}
		data = append(data, piece...)
	}
	return data, nil
}

func decodeGraph(data []byte) (*dag.Graph, error) {
	g, err := dag.Decode(data)
	if err == nil {
		err = g.Check()
	}
	if err == nil {
		err = checkSize(g)
	}
	if err != nil {
		// Clients match the prefix of this message; see engine/released_messages.go.
		return nil, status.Error(codes.InvalidArgument, fmt.Sprintf("not a graph: %v", err))
	}
	return g, nil
}

// These limits on the size of a graph protect the servers that process the graph. The limits are
// generous, since a job has at most 64 slots and gains nothing from more tasks per stage.
const (
	maxTasks     = 1 << 16
	maxTaskPairs = 1 << 22 // task-to-task connections across all edges
)

// checkSize rejects a graph that expands to too many tasks, which can happen even if the encoded
// graph is small.
func checkSize(g *dag.Graph) error {
	tasks, connections := 0, 0
	for _, st := range g.Stages {
		tasks += st.Tasks
		for _, e := range st.Outputs {
			connections += st.Tasks * g.Stages[e.To].Tasks
		}
	}
	if tasks > maxTasks || connections > maxTaskPairs {
		return fmt.Errorf("the plan has %d tasks and %d connections between them, but the limits are %d and %d; "+
			"reduce the parallelism", tasks, connections, maxTasks, maxTaskPairs)
	}
	return nil
}

// maxSplits limits the number of splits in a scan, because every server builds a list of all of
// them.
const maxSplits = 1 << 20

// effectiveSplitBytes returns the requested split size, increased if necessary to keep each source
// within maxSplits. The result is the same on all servers.
func effectiveSplitBytes(g *dag.Graph, requested int64) int64 {
	if requested <= 0 {
		return requested
	}
	for _, in := range g.Inputs {
		size := int64(0)
		for _, f := range in.Files {
			size += max(0, min(f.Size, math.MaxInt64-size))
		}
		requested = max(requested, size/maxSplits)
	}
	return requested
}
