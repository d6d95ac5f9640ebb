// Package messages has the messages of Arrow Flight and Flight SQL as structs. The packages of arrow-go that have them register all when a process
// starts, which would take a millisecond of every query. Names and numbers are those of Flight.proto and FlightSql.proto.
package messages

// FlightDescriptor says what a call is about: here always a command of Flight SQL, as an Any.
type FlightDescriptor struct {
	Type int32  `pb:"1"`
	Cmd  []byte `pb:"2"`
}

// CommandDescriptor is the type of a FlightDescriptor with a command.
const CommandDescriptor = 2

// Any has a message and its type.
type Any struct {
	TypeURL string `pb:"1"`
	Value   []byte `pb:"2"`
}

// Ticket names what DoGet is to send.
type Ticket struct {
	Ticket []byte `pb:"1"`
}

// FlightEndpoint says where a result is.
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

// SchemaResult has the columns of a result.
type SchemaResult struct {
	Schema []byte `pb:"1"`
}

// FlightData is a message of Arrow's stream format.
type FlightData struct {
	FlightDescriptor *FlightDescriptor `pb:"1"`
	DataHeader       []byte            `pb:"2"`
	DataBody         []byte            `pb:"1000"`
}

// PutResult answers a DoPut.
type PutResult struct {
	AppMetadata []byte `pb:"1"`
}

// Action is a call of DoAction.
type Action struct {
	Type string `pb:"1"`
	Body []byte `pb:"2"`
}

// ActionType tells of an action that there is.
type ActionType struct {
	Type        string `pb:"1"`
	Description string `pb:"2"`
}

// Result answers an action.
type Result struct {
	Body []byte `pb:"1"`
}

// Empty is a message without fields.
type Empty struct{}

// CancelFlightInfoRequest asks to end a query.
type CancelFlightInfoRequest struct {
	Info FlightInfo `pb:"1"`
}

// CancelResult answers a request to end a query, in both of its forms.
type CancelResult struct {
	Status int32 `pb:"1"`
}

// Cancelled is the status of a query that was ended.
const Cancelled = 1

// OptionValue is the value of a session's option: one of its fields is set.
type OptionValue struct {
	String  *string  `pb:"1"`
	Bool    *bool    `pb:"2"`
	Int64   *Fixed64 `pb:"3"`
	Double  *float64 `pb:"4"`
	Strings *Strings `pb:"5"`
}

// Strings is a list of texts.
type Strings struct {
	Values []string `pb:"1"`
}

// SessionOption is an option of a session.
type SessionOption struct {
	Name  string      `pb:"1"`
	Value OptionValue `pb:"2"`
}

// SessionOptions sets options, or tells them.
type SessionOptions struct {
	Options []SessionOption `pb:"1"`
}

// OptionError says why an option was not set.
type OptionError struct {
	Name  string      `pb:"1"`
	Value OptionFault `pb:"2"`
}

// OptionFault is the reason of an OptionError.
type OptionFault struct {
	Value int32 `pb:"1"`
}

// The reasons of an OptionError.
const (
	InvalidName  = 1
	InvalidValue = 2
)

// SetSessionOptionsResult has the options that were not set.
type SetSessionOptionsResult struct {
	Errors []OptionError `pb:"1"`
}

// CloseSessionResult answers the end of a session.
type CloseSessionResult struct {
	Status int32 `pb:"1"`
}

// SessionClosed is the status of a session that has ended.
const SessionClosed = 1
