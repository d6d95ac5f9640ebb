package pgwire

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/server/session"
)

// The SQLSTATEs that the door gives, by their names in PostgreSQL.
const (
	protocolViolation        = "08P01"
	featureNotSupported      = "0A000"
	cardinalityViolation     = "21000"
	dataException            = "22000"
	numericOutOfRange        = "22003"
	invalidParameterValue    = "22023"
	divisionByZero           = "22012"
	invalidTextRepresents    = "22P02"
	invalidBinaryRepresents  = "22P03"
	activeTransaction        = "25001"
	noActiveTransaction      = "25P01"
	inFailedTransaction      = "25P02"
	invalidStatementName     = "26000"
	invalidAuthorization     = "28000"
	invalidPassword          = "28P01"
	invalidCursorName        = "34000"
	invalidSavepoint         = "3B001"
	insufficientPrivilege    = "42501"
	syntaxError              = "42601"
	undefinedColumn          = "42703"
	undefinedObject          = "42704"
	undefinedFunction        = "42883"
	undefinedTable           = "42P01"
	undefinedParameter       = "42P02"
	duplicateCursor          = "42P03"
	duplicateStatement       = "42P05"
	datatypeMismatch         = "42804"
	diskFull                 = "53100"
	outOfMemory              = "53200"
	tooManyConnections       = "53300"
	objectNotInPrerequisite  = "55000"
	queryCanceled            = "57014"
	adminShutdown            = "57P01"
	ioError                  = "58030"
	internalError            = "XX000"
	successfulCompletionCode = "00000"
)

// sqlError is an error as clients of PostgreSQL get it.
type sqlError struct {
	code, message, detail, hint string
	position                    int // in the text that the client has sent, in characters from 1; 0: none
}

// Error returns the message.
func (e *sqlError) Error() string { return e.message }

// refuse makes an error of the door itself.
func refuse(code, hint, format string, args ...any) *sqlError {
	return &sqlError{code: code, message: fmt.Sprintf(format, args...), hint: hint}
}

var (
	errCanceled = refuse(queryCanceled, "", "canceling statement due to user request")
	errTimeout  = refuse(queryCanceled, "", "canceling statement due to statement timeout")
	errShutdown = refuse(adminShutdown, "", "terminating connection because the server stops")
)

// response makes the message of an error.
func (e *sqlError) response(severity string) *pgproto3.ErrorResponse {
	return &pgproto3.ErrorResponse{
		Severity: severity, SeverityUnlocalized: severity, Code: e.code, Message: e.message, Detail: e.detail, Hint: e.hint, Position: int32(e.position),
	}
}

// explain converts any error to one with an SQLSTATE. from is the text that the engine has run.
func explain(err error, from *engineText) *sqlError {
	var known *sqlError
	var diags *parser.Diagnostics
	var fault *connect.Error
	switch {
	case errors.As(err, &known):
		return known
	case errors.As(err, &diags) && len(diags.List) > 0:
		explained := explainDiagnostics(diags, from)
		if session.IsDenied(err) {
			explained.code = insufficientPrivilege
		}
		return explained
	case errors.As(err, &fault):
		bare := *fault
		bare.Hint = ""
		return &sqlError{code: stateOf(err), message: bare.Error(), hint: fault.Hint}
	}
	return &sqlError{code: stateOf(err), message: err.Error()}
}

// explainDiagnostics gives the first fault of a text, and the others as its detail.
func explainDiagnostics(diags *parser.Diagnostics, from *engineText) *sqlError {
	first := diags.List[0]
	e := &sqlError{code: stateOfFault(first.Msg), message: from.restoreNames(first.Msg), hint: from.restoreNames(first.Hint), position: from.position(first.Start.Offset)}
	const most = 10
	var more []string
	for _, d := range diags.List[1:min(len(diags.List), most)] {
		more = append(more, from.restoreNames(d.Msg))
	}
	e.detail = strings.Join(more, "\n")
	return e
}

// faults tells from the words of a message which SQLSTATE it has. The first that is in it counts.
var faults = []struct{ words, code string }{
	{"no column", undefinedColumn}, {"no table or column", undefinedColumn}, {"no function", undefinedFunction}, {"does not take", undefinedFunction},
	{"no value for parameter", undefinedParameter}, {"no such file", undefinedTable}, {"no table", undefinedTable}, {"no source", undefinedTable}, {"is not there", undefinedTable},
	{"does not exist", undefinedTable}, {"no file", undefinedTable}, {"not supported", featureNotSupported}, {"cannot be compared", datatypeMismatch},
	{"needs a condition", datatypeMismatch}, {"have no common type", datatypeMismatch},
}

func stateOfFault(message string) string {
	for _, f := range faults {
		if strings.Contains(message, f.words) {
			return f.code
		}
	}
	return syntaxError
}

// stateOf returns the SQLSTATE of an error that came while a statement ran.
func stateOf(err error) string {
	switch {
	case session.IsDenied(err):
		return insufficientPrivilege
	case errors.Is(err, connlimit.ErrTooMany):
		return tooManyConnections
	case errors.Is(err, session.ErrLogin):
		return invalidPassword
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return queryCanceled
	case errors.Is(err, fs.ErrNotExist):
		return undefinedTable
	case errors.Is(err, fs.ErrPermission):
		return insufficientPrivilege
	case errors.Is(err, syscall.ENOSPC):
		return diskFull
	}
	text := err.Error()
	for _, f := range []struct{ words, code string }{
		{"division by zero", divisionByZero}, {"divide by zero", divisionByZero}, {"out of range", numericOutOfRange}, {"overflow", numericOutOfRange},
		{"does not fit", numericOutOfRange}, {"memory_limit", outOfMemory}, {"--memory", outOfMemory}, {"--query-time", queryCanceled}, {"time_limit", queryCanceled}, {"cannot read", invalidTextRepresents}, {"more than one row", cardinalityViolation},
	} {
		if strings.Contains(text, f.words) {
			return f.code
		}
	}
	if errors.As(err, new(*expr.RowError)) {
		return invalidTextRepresents
	}
	if errors.As(err, new(*connect.Error)) {
		return ioError
	}
	return internalError
}
