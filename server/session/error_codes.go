package session

import (
	"net/http"

	"google.golang.org/grpc/codes"

	"github.com/rainsql/rainsql/internal/errkind"
)

// Codes holds an error's code in each protocol.
type Codes struct {
	SQLState string
	HTTP     int
	GRPC     codes.Code
}

// statusClientClosedRequest is the HTTP status that nginx and gRPC gateways use for a cancellation.
const statusClientClosedRequest = 499

// CodesOf returns the codes for err's kind. docs/ERRORS.md lists the same mapping.
func CodesOf(err error) Codes {
	kind := errkind.Of(err)
	for _, row := range codesByKind {
		if row.kind == kind {
			return row.Codes
		}
	}
	return Codes{"XX000", http.StatusInternalServerError, codes.Unknown} // unknown kind from a newer release
}

var codesByKind = [...]struct {
	kind errkind.Kind
	Codes
}{
	{errkind.Usage, Codes{"22023", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.Syntax, Codes{"42601", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.UndefinedColumn, Codes{"42703", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.AmbiguousColumn, Codes{"42702", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.UndefinedFunction, Codes{"42883", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.UndefinedParameter, Codes{"42P02", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.TypeMismatch, Codes{"42804", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.Unsupported, Codes{"0A000", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.InvalidArgument, Codes{"22023", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.NotFound, Codes{"42P01", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.AlreadyExists, Codes{"42P07", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.Unknown, Codes{"22000", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.InvalidText, Codes{"22P02", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.OutOfRange, Codes{"22003", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.DivisionByZero, Codes{"22012", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.TooManyRows, Codes{"21000", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.Assertion, Codes{"23514", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.NullValue, Codes{"23502", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.DuplicateKey, Codes{"23505", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.BadInput, Codes{"22000", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.FileDenied, Codes{"42501", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.ProgramFailed, Codes{"38000", http.StatusBadRequest, codes.InvalidArgument}},
	{errkind.Conflict, Codes{"40001", http.StatusConflict, codes.Aborted}},
	{errkind.Unauthenticated, Codes{"28P01", http.StatusUnauthorized, codes.Unauthenticated}},
	{errkind.Denied, Codes{"42501", http.StatusForbidden, codes.PermissionDenied}},
	{errkind.Canceled, Codes{"57014", statusClientClosedRequest, codes.Canceled}},
	{errkind.TimeLimit, Codes{"57014", http.StatusBadRequest, codes.DeadlineExceeded}},
	{errkind.MemoryLimit, Codes{"53200", http.StatusBadRequest, codes.ResourceExhausted}},
	{errkind.SpillLimit, Codes{"54000", http.StatusBadRequest, codes.ResourceExhausted}},
	{errkind.OutOfMemory, Codes{"53200", http.StatusServiceUnavailable, codes.ResourceExhausted}},
	{errkind.TooManyConnections, Codes{"53300", http.StatusServiceUnavailable, codes.ResourceExhausted}},
	{errkind.DiskFull, Codes{"53100", http.StatusInsufficientStorage, codes.ResourceExhausted}},
	{errkind.Unavailable, Codes{"57P03", http.StatusServiceUnavailable, codes.Unavailable}},
	{errkind.Unreachable, Codes{"57P03", http.StatusServiceUnavailable, codes.Unavailable}},
	{errkind.OutcomeUnknown, Codes{"40003", http.StatusInternalServerError, codes.Unknown}},
	{errkind.Storage, Codes{"58030", http.StatusInternalServerError, codes.Internal}},
	{errkind.Internal, Codes{"XX000", http.StatusInternalServerError, codes.Internal}},
}
