package flightsql

import (
	"path"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/server/flightsql/messages"
	"github.com/rainsql/rainsql/server/session"
)

// service is the method prefix of the Arrow Flight service, which carries Flight SQL.
const service = "/arrow.flight.protocol.FlightService/"

// handleCall is the grpc.StreamHandler for all calls. Unary calls are also handled as streams.
func (s *server) handleCall(_ any, raw grpc.ServerStream) (err error) {
	method, _ := grpc.MethodFromServerStream(raw)
	p, _ := peer.FromContext(raw.Context()) // already checked by authenticate
	conn, who := p.Addr.(*client), session.CallerOf(raw.Context())
	c := caller{
		clientSession: conn.sessionOf(raw.Context(), s.access), identity: who, call: raw.Context(),
		connected: conn.connected,
	}
	stream := &callStream{ServerStream: raw, inbound: conn.inbound, message: conn.budget.Reserve("request")}
	defer stream.message.Release()
	switch method {
	case service + "Handshake":
		err = s.handshake(c, stream)
	case service + "GetFlightInfo":
		err = handleUnary(stream, func(d *messages.FlightDescriptor) (any, error) {
			return s.flightInfo(stream.Context(), c, d)
		})
	case service + "GetSchema":
		err = handleUnary(stream, func(d *messages.FlightDescriptor) (any, error) {
			return s.schema(stream.Context(), c, d)
		})
	case service + "DoGet":
		err = s.get(c, stream)
	case service + "DoPut":
		err = s.put(c, stream)
	case service + "DoAction":
		err = handleUnary(stream, func(a *messages.Action) (any, error) { return s.act(stream.Context(), c, a) })
	case service + "ListActions":
		for _, name := range actionNames {
			if err == nil {
				err = stream.SendMsg(&messages.ActionType{Type: name})
			}
		}
	default:
		err = status.Errorf(codes.Unimplemented, "unknown method %s: this port serves Arrow Flight SQL and HTTP",
			method)
	}
	return statusOf(err)
}

// handleUnary handles a call with one request and one response.
func handleUnary[Request any](stream grpc.ServerStream, f func(*Request) (any, error)) error {
	request := new(Request)
	if err := stream.RecvMsg(request); err != nil {
		return err
	}
	answer, err := f(request)
	if err != nil {
		return err
	}
	return stream.SendMsg(answer)
}

// A command is a Flight SQL request.
type command struct {
	name string // such as CommandStatementQuery
	body []byte
}

func parseCommand(b []byte) (command, error) {
	var a messages.Any
	if err := messages.Unmarshal(b, &a); err != nil || a.TypeURL == "" {
		return command{}, invalid("not a Flight SQL command; only Flight SQL is supported")
	}
	name := path.Ext(a.TypeURL) // the suffix from the last dot onward
	if name == "" {
		return command{}, invalid("%q is not a Flight SQL command", a.TypeURL)
	}
	return command{name[1:], a.Value}, nil
}

// decode unmarshals the command's body into the given message.
func (c command) decode(to any) error {
	if err := messages.Unmarshal(c.body, to); err != nil {
		return invalid("malformed %s: %v", c.name, err)
	}
	return nil
}

// pack encodes a Flight SQL message as a protobuf Any.
func pack(name string, m any) []byte {
	return messages.Marshal(&messages.Any{
		TypeURL: "type.googleapis.com/arrow.flight.protocol.sql." + name, Value: messages.Marshal(m),
	})
}
