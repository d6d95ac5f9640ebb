package pgwire

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/server/session"
)

// SQLSTATE codes that this package reports directly, named as in PostgreSQL.
const (
	protocolViolation        = "08P01"
	featureNotSupported      = "0A000"
	numericOutOfRange        = "22003"
	datetimeOverflow         = "22008"
	invalidParameterValue    = "22023"
	invalidTextRepresents    = "22P02"
	invalidBinaryRepresents  = "22P03"
	activeTransaction        = "25001"
	readOnlyTransaction      = "25006"
	noActiveTransaction      = "25P01"
	inFailedTransaction      = "25P02"
	invalidStatementName     = "26000"
	invalidAuthorization     = "28000"
	invalidPassword          = "28P01"
	invalidCursorName        = "34000"
	invalidSavepoint         = "3B001"
	syntaxError              = "42601"
	undefinedObject          = "42704"
	undefinedTable           = "42P01"
	undefinedParameter       = "42P02"
	duplicateCursor          = "42P03"
	duplicateStatement       = "42P05"
	tooManyConnections       = "53300"
	objectNotInPrerequisite  = "55000"
	queryCanceled            = "57014"
	adminShutdown            = "57P01"
	internalError            = "XX000"
	warningCode              = "01000"
	successfulCompletionCode = "00000"
)

// An sqlError is an error in the form that is sent to PostgreSQL clients.
type sqlError struct {
	code, message, detail, hint string
	position                    int // 1-based character position in the client's query; 0 if none
}

// Error returns the message.
func (e *sqlError) Error() string { return e.message }

// newError returns an sqlError with a formatted message.
func newError(code, hint, format string, args ...any) *sqlError {
	return &sqlError{code: code, message: fmt.Sprintf(format, args...), hint: hint}
}

var (
	errCanceled = newError(queryCanceled, "", "canceling statement due to user request")
	errTimeout  = newError(queryCanceled, "", "canceling statement due to statement timeout")
	errShutdown = newError(adminShutdown, "", "terminating connection because the server is shutting down")
)

// response converts e to an ErrorResponse message.
func (e *sqlError) response(severity string) *pgproto3.ErrorResponse {
	return &pgproto3.ErrorResponse{
		Severity: severity, SeverityUnlocalized: severity, Code: e.code, Message: e.message, Detail: e.detail,
		Hint: e.hint, Position: int32(e.position),
	}
}

// explain converts err to an sqlError. The "from" argument is the query that the engine ran, and
// may be nil.
func explain(err error, from *engineText) *sqlError {
	var known *sqlError
	var diags *parser.Diagnostics
	var fault *connect.Error
	code := session.CodesOf(err).SQLState
	switch {
	case errors.As(err, &known):
		return known
	case errors.As(err, &diags) && len(diags.List) > 0:
		return explainDiagnostics(code, diags, from)
	case errors.As(err, &fault):
		bare := *fault
		bare.Hint = ""
		return &sqlError{code: code, message: bare.Error(), hint: fault.Hint}
	}
	return &sqlError{code: code, message: err.Error()}
}

// explainDiagnostics returns an error for the first diagnostic, with the others as its detail.
func explainDiagnostics(code string, diags *parser.Diagnostics, from *engineText) *sqlError {
	first := diags.List[0]
	e := &sqlError{
		code: code, message: from.restoreNames(first.Msg), hint: from.restoreNames(first.Hint),
		position: from.position(first.Start.Offset),
	}
	const most = 10
	var more []string
	for _, d := range diags.List[1:min(len(diags.List), most)] {
		more = append(more, from.restoreNames(d.Msg))
	}
	e.detail = strings.Join(more, "\n")
	return e
}
