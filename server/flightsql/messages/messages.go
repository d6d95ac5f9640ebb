// Package messages defines the Arrow Flight and Flight SQL messages as plain structs. The generated
// arrow-go packages are not used because they register every message at startup, which would add a
// millisecond to every run. Names and field numbers match Flight.proto and FlightSql.proto.
package messages

// A FlightDescriptor identifies the subject of a call. Here it is always a Flight SQL command
// wrapped in an Any.
type FlightDescriptor struct {
	Type int32  `pb:"1"`
	Cmd  []byte `pb:"2"`
}

// CommandDescriptor is the Type of a FlightDescriptor that holds a command.
const CommandDescriptor = 2

// Any holds an encoded message and its type URL.
type Any struct {
	TypeURL string `pb:"1"`
	Value   []byte `pb:"2"`
}

// A Ticket identifies the result that DoGet should send.
type Ticket struct {
	Ticket []byte `pb:"1"`
}

// A FlightEndpoint specifies how to fetch a result.
type FlightEndpoint struct {
	Ticket Ticket `pb:"1"`
}

// FlightInfo describes a result.
type FlightInfo struct {
	Schema           []byte            `pb:"1"`
	FlightDescriptor *FlightDescriptor `pb:"2"`
	Endpoint         []FlightEndpoint  `pb:"3"`
	TotalRecords     int64             `pb:"4"`
	TotalBytes       int64             `pb:"5"`
	Ordered          bool              `pb:"6"`
}

// SchemaResult holds the schema of a result.
type SchemaResult struct {
	Schema []byte `pb:"1"`
}

// FlightData carries one Arrow IPC message.
type FlightData struct {
	FlightDescriptor *FlightDescriptor `pb:"1"`
	DataHeader       []byte            `pb:"2"`
	DataBody         []byte            `pb:"1000"`
}

// PutResult is the response to DoPut.
type PutResult struct {
	AppMetadata []byte `pb:"1"`
}

// Action is the request for DoAction.
type Action struct {
	Type string `pb:"1"`
	Body []byte `pb:"2"`
}

// ActionType describes a supported action.
type ActionType struct {
	Type        string `pb:"1"`
	Description string `pb:"2"`
}

// Result is the response to an Action.
type Result struct {
	Body []byte `pb:"1"`
}

// Empty is a message without fields.
type Empty struct{}

// CancelFlightInfoRequest is a request to cancel a query.
type CancelFlightInfoRequest struct {
	Info FlightInfo `pb:"1"`
}

// CancelResult is the response to CancelFlightInfo and CancelQuery.
type CancelResult struct {
	Status int32 `pb:"1"`
}

// Cancelled is the CancelResult status of a query that was canceled.
const Cancelled = 1

// OptionValue is the value of a session option. Exactly one field is set.
type OptionValue struct {
	String  *string  `pb:"1"`
	Bool    *bool    `pb:"2"`
	Int64   *Fixed64 `pb:"3"`
	Double  *float64 `pb:"4"`
	Strings *Strings `pb:"5"`
}

// Strings is a list of strings.
type Strings struct {
	Values []string `pb:"1"`
}

// SessionOption is a session option and its value.
type SessionOption struct {
	Name  string      `pb:"1"`
	Value OptionValue `pb:"2"`
}

// SessionOptions is the SetSessionOptions request and the GetSessionOptions response.
type SessionOptions struct {
	Options []SessionOption `pb:"1"`
}

// OptionError reports why an option could not be set.
type OptionError struct {
	Name  string      `pb:"1"`
	Value OptionFault `pb:"2"`
}

// OptionFault holds the reason for an OptionError.
type OptionFault struct {
	Value int32 `pb:"1"`
}

// Reasons for an OptionError.
const (
	InvalidName  = 1
	InvalidValue = 2
)

// SetSessionOptionsResult lists the options that could not be set.
type SetSessionOptionsResult struct {
	Errors []OptionError `pb:"1"`
}

// CloseSessionResult is the response to CloseSession.
type CloseSessionResult struct {
	Status int32 `pb:"1"`
}

// SessionClosed is the CloseSessionResult status of a closed session.
const SessionClosed = 1
