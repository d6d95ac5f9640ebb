package queryjobs

import (
	"fmt"
	"math"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/planner/dag"
)

// graphMessageBytes is how much of a graph one message has: graphs may be larger than messages are.
const graphMessageBytes = 1 << 20

// SendGraph sends the wire form of a graph piece by piece.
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

// receiveGraph reads a graph whose size was announced.
func receiveGraph(size int64, next func() ([]byte, error)) (*dag.Graph, error) {
	data, err := receiveEncodedGraph(size, next)
	if err != nil {
		return nil, err
	}
	return decodeGraph(data)
}

// receiveEncodedGraph reads the wire form of a graph.
func receiveEncodedGraph(size int64, next func() ([]byte, error)) ([]byte, error) {
	if size <= 0 || size > dag.MaxWireBytes {
		return nil, status.Errorf(codes.InvalidArgument, "a graph of %d bytes: it has 1 to %d", size, dag.MaxWireBytes)
	}
	var data []byte // grows with the pieces: the announced size may be wrong
	for int64(len(data)) < size {
		piece, err := next()
		if err != nil {
			return nil, err
		}
		if len(piece) == 0 || int64(len(data)+len(piece)) > size {
			return nil, status.Error(codes.InvalidArgument, "a graph that is not as long as it was said to be")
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
		return nil, status.Error(codes.InvalidArgument, fmt.Sprintf("not a graph: %v", err))
	}
	return g, nil
}

// Bounds of a graph, for servers that only plan with it. A job has 64 slots: so many tasks of a stage are of use.
const (
	maxTasks     = 1 << 16
	maxTaskPairs = 1 << 22 // from a task to another, over all edges
)

// checkSize refuses a graph of a few bytes that is a great many tasks.
func checkSize(g *dag.Graph) error {
	tasks, ways := 0, 0
	for _, st := range g.Stages {
		tasks += st.Tasks
		for _, e := range st.Outputs {
			ways += st.Tasks * g.Stages[e.To].Tasks
		}
	}
	if tasks > maxTasks || ways > maxTaskPairs {
		return fmt.Errorf("it has %d tasks with %d ways between them, and %d with %d are the most: run it with less parallelism", tasks, ways, maxTasks, maxTaskPairs)
	}
	return nil
}

// maxSplits bounds the splits of a scan: each server makes a list of all of them.
const maxSplits = 1 << 20

// effectiveSplitBytes is the size of splits: the requested one or, where a source would have too many, a larger one. It is the same on all servers.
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
