package flightsql

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// actionNames lists the actions that DoAction supports.
var actionNames = [...]string{
	"CreatePreparedStatement", "ClosePreparedStatement", "BeginTransaction", "EndTransaction", "CancelFlightInfo",
	"CancelQuery", "SetSessionOptions",
	"GetSessionOptions", "CloseSession",
}

func (s *server) act(ctx context.Context, c caller, a *messages.Action) (*messages.Result, error) {
	var body []byte
	var err error
	switch a.Type {
	case "CreatePreparedStatement":
		body, err = s.prepare(ctx, c, a.Body)
	case "BeginTransaction": // a no-op, accepted because many clients start a transaction for each query
		body = pack("ActionBeginTransactionResult", &messages.Handle{Handle: []byte(rand.Text())})
	case "EndTransaction", "ClosePreparedStatement":
		// The server keeps no state for transactions or prepared statements.
	case "CancelFlightInfo":
		body, err = s.cancel(c, a.Body)
	case "CancelQuery":
		body, err = s.cancelQuery(c, a.Body)
	case "SetSessionOptions":
		body, err = s.setOptions(ctx, c, a.Body)
	case "GetSessionOptions":
		body = c.encodeOptions()
	case "CloseSession":
		c.reset()
		body = messages.Marshal(&messages.CloseSessionResult{Status: messages.SessionClosed})
	default:
		err = status.Errorf(codes.Unimplemented, "unknown action %q", a.Type)
	}
	if err != nil {
		return nil, err
	}
	return &messages.Result{Body: body}, nil
}

// prepare plans a query and returns its result and parameter schemas.
func (s *server) prepare(ctx context.Context, c caller, body []byte) ([]byte, error) {
	cmd, err := parseCommand(body)
	if err != nil {
		return nil, err
	}
	var q messages.StatementText
	if err := cmd.decode(&q); err != nil {
		return nil, err
	}
	if strings.TrimSpace(q.Query) == "" {
		return nil, invalid("the query is empty")
	}
	t, err := parseTemplate(q.Query)
	if err != nil {
		return nil, err
	}
	session, done, err := s.open(ctx, c)
	if err != nil {
		return nil, err
	}
	text, names := t.withParameters()
	columns, parameters, err := session.Describe(ctx, text, names)
	if err := done(err); err != nil {
		return nil, err
	}
	schema, given := arrowipc.PlainSchema(columns), types.Schema{}
	for i, name := range t.names() {
		given = append(given, types.Field{Name: name, Type: parameters[i]})
	}
	isUpdate := len(schema.Fields()) == 0
	return pack("ActionCreatePreparedStatementResult", &messages.PreparedStatement{
		Handle: messages.Marshal(&statement{Text: q.Query}), DatasetSchema: schemaBytes(schema),
		ParameterSchema: schemaBytes(arrowipc.PlainSchema(given)), IsUpdate: &isUpdate,
	}), nil
}

// cancel cancels the query identified by the ticket in the request.
func (s *server) cancel(c caller, body []byte) ([]byte, error) {
	var request messages.CancelFlightInfoRequest
	if err := messages.Unmarshal(body, &request); err != nil {
		return nil, invalid("malformed request: %v", err)
	}
	if len(request.Info.Endpoint) != 1 {
		return nil, invalid("the FlightInfo must have exactly one endpoint")
	}
	cmd, err := parseCommand(request.Info.Endpoint[0].Ticket.Ticket)
	if err != nil {
		return nil, err
	}
	var h messages.Handle
	if err := cmd.decode(&h); err != nil {
		return nil, err
	}
	r, err := s.find(c, string(h.Handle), false)
	if err != nil {
		return nil, err
	}
	if r.expiry.Stop() {
		s.remove(r, errCancelled)
	} else {
		s.cancelResult(r, errCancelled) // the call that is fetching the result will close it
	}
	return messages.Marshal(&messages.CancelResult{Status: messages.Cancelled}), nil
}

// cancelQuery implements CancelQuery, the deprecated predecessor of CancelFlightInfo.
func (s *server) cancelQuery(c caller, body []byte) ([]byte, error) {
	cmd, err := parseCommand(body)
	if err != nil {
		return nil, err
	}
	var request messages.CancelQuery
	if err := cmd.decode(&request); err != nil {
		return nil, err
	}
	var info messages.FlightInfo
	if err := messages.Unmarshal(request.Info, &info); err != nil {
		return nil, invalid("malformed request: %v", err)
	}
	if _, err := s.cancel(c, messages.Marshal(&messages.CancelFlightInfoRequest{Info: info})); err != nil {
		return nil, err
	}
	return pack("ActionCancelQueryResult", &messages.CancelResult{Status: messages.Cancelled}), nil
}

// setOptions sets session options. It accepts any setting that SET does, as well as "catalog" and
// "schema", each of which has only one valid value.
func (s *server) setOptions(ctx context.Context, c caller, body []byte) ([]byte, error) {
	var request messages.SessionOptions
	if err := messages.Unmarshal(body, &request); err != nil {
		return nil, invalid("malformed request: %v", err)
	}
	session, done, err := s.open(ctx, c)
	if err != nil {
		return nil, err
	}
	var answer messages.SetSessionOptionsResult
	for _, o := range request.Options {
		text, fault := textOf(o.Value), int32(0)
		switch {
		case o.Name == "catalog" && text != catalogName, o.Name == "schema" && text != analyze.PublicSchema:
			fault = messages.InvalidValue
		case o.Name == "catalog", o.Name == "schema":
		case !slices.ContainsFunc(setting.All(), func(s setting.Info) bool { return s.Name == o.Name }):
			fault = messages.InvalidName
		case session.Set(o.Name, text) != nil:
			fault = messages.InvalidValue
		}
		if fault != 0 {
			answer.Errors = append(answer.Errors,
				messages.OptionError{Name: o.Name, Value: messages.OptionFault{Value: fault}})
			continue
		}
		c.mu.Lock()
		c.options[o.Name] = o.Value
		c.mu.Unlock()
	}
	c.mu.Lock()
	c.state = session.State()
	c.mu.Unlock()
	return messages.Marshal(&answer), done(nil)
}

// textOf formats an option value as an argument to SET.
func textOf(v messages.OptionValue) string {
	switch {
	case v.String != nil:
		return *v.String
	case v.Bool != nil:
		return strconv.FormatBool(*v.Bool)
	case v.Int64 != nil:
		return strconv.FormatInt(int64(*v.Int64), 10)
	case v.Double != nil:
		return strconv.FormatFloat(*v.Double, 'g', -1, 64)
	}
	return ""
}

// encodeOptions returns the encoded options that setOptions has set.
func (s *clientSession) encodeOptions() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var answer messages.SessionOptions
	for _, name := range slices.Sorted(maps.Keys(s.options)) {
		answer.Options = append(answer.Options, messages.SessionOption{Name: name, Value: s.options[name]})
	}
	return messages.Marshal(&answer)
}
