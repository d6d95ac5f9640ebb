package link

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
)

// Names of the gRPC service and its only method.
const (
	Service = "rainsql.cluster.v1.Links"
	Carry   = "/" + Service + "/Carry"
)

var carry = grpc.StreamDesc{StreamName: "Carry", ServerStreams: true, ClientStreams: true}

// Header identifies the attempt, edge and producing node of a link. It is sent as stream metadata.
type Header struct {
	Job, Attempt uint64
	Edge         int
	From         state.ID // the producers' node
}

// Edge describes an edge of the plan, and the resources of one end of a link. Both ends must agree
// on the types and the credit.
type Edge struct {
	Types     []types.Type
	Credit    int              // see exchange.Credit; not needed by the consumers' end
	Allocator memory.Allocator // allocates frames; preferably a recycle.Pool
	Stats     *Stats           // may be nil
	// SendsError reports whether an error in a split may be sent to the consumer as a string. If
	// the field is nil, errors are never sent. OpenSender uses this field.
	SendsError func(error) bool
	// Pairs lists all producer-consumer pairs of the link. OpenSender needs them in advance, since
	// messages for a pair may arrive before PairSender is called.
	Pairs []Pair
}

// Pair is a producer and a consumer of an edge.
type Pair struct{ Producer, Consumer int }

func (p Pair) String() string { return fmt.Sprintf("task %d to task %d", p.Producer, p.Consumer) }

const (
	keyJob     = "rainsql-job"
	keyAttempt = "rainsql-attempt"
	keyEdge    = "rainsql-edge"
	keyFrom    = "rainsql-from"
)

func (h Header) metadata() []string {
	return []string{
		keyJob, strconv.FormatUint(h.Job, 10), keyAttempt, strconv.FormatUint(h.Attempt, 10),
		keyEdge, strconv.Itoa(h.Edge), keyFrom, h.From.String(),
	}
}

func parseHeader(md metadata.MD) (h Header, err error) {
	if h.Job, err = number(md, keyJob, math.MaxUint64); err != nil {
		return h, err
	}
	if h.Attempt, err = number(md, keyAttempt, math.MaxUint64); err != nil {
		return h, err
	}
	edge, err := number(md, keyEdge, math.MaxInt32)
	if err != nil {
		return h, err
	}
	h.Edge = int(edge)
	from, err := value(md, keyFrom)
	if err != nil {
		return h, err
	}
	if h.From, err = state.ParseID(from); err == nil && h.From.IsZero() {
		err = errors.New("the node ID is zero")
	}
	return h, err
}

func value(md metadata.MD, key string) (string, error) {
	if v := md.Get(key); len(v) == 1 {
		return v[0], nil
	}
	return "", fmt.Errorf("expected exactly one %s", key)
}

func number(md metadata.MD, key string, maxValue uint64) (uint64, error) {
	v, err := value(md, key)
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseUint(v, 10, 64)
	if err != nil || n > maxValue || strconv.FormatUint(n, 10) != v {
		return 0, fmt.Errorf("invalid value for %s: %.40q", key, v)
	}
	return n, nil
}

// Register registers the link service on s. The handler is called for each incoming link. It must
// find the Part that the link belongs to and call Serve. The server's interceptors authorize
// callers, using the method name Carry.
func Register(s grpc.ServiceRegistrar, handler func(Header, grpc.ServerStream) error) {
	desc := carry
	desc.Handler = func(_ any, stream grpc.ServerStream) error {
		md, _ := metadata.FromIncomingContext(stream.Context())
		h, err := parseHeader(md)
		if err != nil {
			return status.Errorf(codes.InvalidArgument, "invalid link header: %v", err)
		}
		return handler(h, stream)
	}
	s.RegisterService(&grpc.ServiceDesc{
		ServiceName: Service, HandlerType: (*any)(nil), Streams: []grpc.StreamDesc{desc},
	}, nil)
}
