package client_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

func TestRefusalsRoundTrip(t *testing.T) {
	for _, reason := range slices.Concat(state.Reasons(), namespace.Reasons()) {
		sent := &state.Refusal{Reason: reason, Name: "a.csv", Detail: "detail"}
		got := client.DecodeRefusal(client.EncodeRefusal(sent))
		if !errors.Is(got, reason) || got.Error() != sent.Error() {
			t.Errorf("sent %v, received %v", sent, got)
		}
	}
}

// The strings in this test are the ones that release 993fb5a sends and expects.
func TestRefusalsOfReleasedServers(t *testing.T) {
	for text, reason := range map[string]error{
		"the file exists already":        namespace.ErrExists,
		"the file was changed meanwhile": namespace.ErrConflict,
		"too many jobs wait or run":      state.ErrJobs,
	} {
		if got := client.DecodeRefusal(&api.Refusal{Reason: text}); !errors.Is(got, reason) {
			t.Errorf("%q was decoded as %v", text, got)
		}
		if got := client.EncodeRefusal(reason).GetReason(); got != text {
			t.Errorf("%v was encoded as %q, want %q", reason, got, text)
		}
	}
}
