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

// service is that of Arrow Flight, in which Flight SQL is.
const service = "/arrow.flight.protocol.FlightService/"

// answer answers a call. It implements grpc.StreamHandler: calls with one message each way are streams, too.
func (s *server) answer(_ any, raw grpc.ServerStream) (err error) {
	method, _ := grpc.MethodFromServerStream(raw)
	p, _ := peer.FromContext(raw.Context()) // authenticate has checked it
	conn, who := p.Addr.(*client), session.CallerOf(raw.Context())
	c := caller{clientSession: conn.sessionOf(who), identity: who, call: raw.Context(), connected: conn.connected}
	stream := &callStream{ServerStream: raw, inbound: conn.inbound, message: conn.budget.Reserve("request")}
	defer stream.message.Release()
	switch method {
	case service + "Handshake":
		err = s.handshake(c, stream)
	case service + "GetFlightInfo":
		err = answerOne(stream, func(d *messages.FlightDescriptor) (any, error) { return s.flightInfo(stream.Context(), c, d) })
	case service + "GetSchema":
		err = answerOne(stream, func(d *messages.FlightDescriptor) (any, error) { return s.schema(stream.Context(), c, d) })
	case service + "DoGet":
		err = s.get(c, stream)
	case service + "DoPut":
		err = s.put(c, stream)
	case service + "DoAction":
		err = answerOne(stream, func(a *messages.Action) (any, error) { return s.act(stream.Context(), c, a) })
	case service + "ListActions":
		for _, name := range actionNames {
			if err == nil {
				err = stream.SendMsg(&messages.ActionType{Type: name})
			}
		}
	default:
		err = status.Errorf(codes.Unimplemented, "there is no %s here: this port answers Arrow Flight SQL, and HTTP", method)
	}
	return statusOf(err)
}

// answerOne answers a call that has one message each way.
func answerOne[Request any](stream grpc.ServerStream, f func(*Request) (any, error)) error {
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

// command is a request of Flight SQL.
type command struct {
	name string // such as CommandStatementQuery
	body []byte
}

func parseCommand(b []byte) (command, error) {
	var a messages.Any
	if err := messages.Unmarshal(b, &a); err != nil || a.TypeURL == "" {
		return command{}, invalid("this is no command of Flight SQL, which is all that is answered here")
	}
	name := path.Ext(a.TypeURL) // behind the last dot
	if name == "" {
		return command{}, invalid("%q is no command of Flight SQL", a.TypeURL)
	}
	return command{name[1:], a.Value}, nil
}

// decode reads the fields of a command.
func (c command) decode(to any) error {
	if err := messages.Unmarshal(c.body, to); err != nil {
		return invalid("%s is damaged: %v", c.name, err)
	}
	return nil
}

// pack returns a message of Flight SQL as an Any.
func pack(name string, m any) []byte {
	return messages.Marshal(&messages.Any{TypeURL: "type.googleapis.com/arrow.flight.protocol.sql." + name, Value: messages.Marshal(m)})
}
