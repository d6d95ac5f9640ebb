// Package history runs clients that modify and read the names and contents of a few files on a
// cluster. It records their requests and responses and uses porcupine to check that the history is
// linearizable.
package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A History records namespace operations and their results. It is safe for concurrent use.
type History struct {
	mu    sync.Mutex
	ops   []porcupine.Operation
	wrong []error // responses that are never valid
}

// files is the number of file names that the clients share.
const files = 3

// A call is an operation on one file. Its result has the type "answer".
type call struct {
	kind namespace.Kind // 0 for a read
	name string
}

type answer struct {
	unknown    bool // the change may have been applied or may be applied later
	err        error
	generation uint64 // generation that a read returned; 0 if the file is missing
}

// open returns the result to assume for a call that is still in progress, or nil if the call is a
// read.
func (answer) open(in any) any {
	if in.(call).kind == 0 {
		return nil
	}
	return answer{unknown: true}
}

// model specifies the behavior of one name in the namespace. The state is the file's generation, or
// 0 if the file does not exist.
var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byName := map[string][]porcupine.Operation{}
		for _, op := range history {
			name := op.Input.(call).name
			byName[name] = append(byName[name], op)
		}
		var parts [][]porcupine.Operation
		for _, p := range byName {
			parts = append(parts, p)
		}
		return parts
	},
	Init: func() any { return uint64(0) },
	Step: func(s, in, out any) (bool, any) {
		generation, c, a := s.(uint64), in.(call), out.(answer)
		next, want := generation, error(nil)
		switch c.kind {
		case 0:
			return a.generation == generation, s
		case namespace.Create:
			if next = 1; generation > 0 {
				next, want = generation, namespace.ErrExists
			}
		case namespace.Replace:
			next = generation + 1
		case namespace.Remove:
			if next = 0; generation == 0 {
				want = namespace.ErrNotFound
			}
		}
		return a.unknown || errors.Is(a.err, want) && (want != nil || a.err == nil), next
	},
}

// Work runs one client that randomly creates, replaces, removes and reads files until ctx is done.
// Each client needs a unique id. Some operations use short timeouts so that their outcome is
// unknown. File names include the seed, so histories with different seeds do not interfere.
func (h *History) Work(ctx context.Context, cl *client.Client, id int, seed uint64) {
	rnd := rand.New(rand.NewPCG(seed, uint64(id)))
	kinds := []namespace.Kind{0, 0, namespace.Create, namespace.Replace, namespace.Remove}
	for ctx.Err() == nil {
		in := call{kind: kinds[rnd.IntN(len(kinds))], name: fmt.Sprintf("h%x.%d", seed, rnd.IntN(files))}
		h.do(cl, id, in, time.Duration(200+rnd.IntN(4000))*time.Millisecond)
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(rnd.IntN(300)) * time.Millisecond):
		}
	}
}

// do runs an operation and records it if the result is informative. Canceling the context of Work
// does not interrupt the operation.
func (h *History) do(cl *client.Client, id int, in call, patience time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	op := porcupine.Operation{ClientId: id, Input: in, Call: time.Now().UnixNano()}
	out, says, err := ask(ctx, cl, in)
	op.Output, op.Return = out, time.Now().UnixNano()
	if out.unknown {
		op.Return = math.MaxInt64
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil {
		h.wrong = append(h.wrong, fmt.Errorf("%v %s: %w", in.kind, in.name, err))
	}
	if says {
		h.ops = append(h.ops, op)
	}
}

func ask(ctx context.Context, cl *client.Client, in call) (a answer, says bool, err error) {
	if in.kind == 0 {
		resp, err := cl.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_File{File: in.name}})
		for _, f := range resp.GetFiles() {
			a.generation = f.GetGeneration()
		}
		return a, err == nil, nil // a failed read provides no information
	}
	o, err := cl.Propose(ctx, state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: in.kind, Name: in.name}})
	switch {
	case err == nil:
		return answer{err: o.Err}, true, nil
	case errors.Is(err, client.ErrUnknown):
		return answer{unknown: true}, true, nil
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrUnreachable):
		return a, false, nil
	}
	return a, false, err
}

// Count returns the number of recorded operations and the number whose outcome is unknown.
func (h *History) Count() (all, unknown int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, op := range h.ops {
		if op.Output.(answer).unknown {
			unknown++
		}
	}
	return len(h.ops), unknown
}

// Check returns an error if the history is not linearizable, or if no valid order is found within
// five minutes.
func (h *History) Check() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.wrong) > 0 {
		return errors.Join(h.wrong...)
	}
	return checkLinearizable(model, h.ops)
}

func checkLinearizable(m porcupine.Model, ops []porcupine.Operation) error {
	switch porcupine.CheckOperationsTimeout(m, ops, 5*time.Minute) {
	case porcupine.Illegal:
		return fmt.Errorf("these %d operations fit no order of events: the history is not linearizable; "+
			"the last of these does not fit%s", len(ops), explainMisfit(m, ops))
	case porcupine.Unknown:
		return fmt.Errorf("no order of events was found in time for these %d operations; there may be one", len(ops))
	}
	return nil
}

// explainMisfit lists the operations up to the first response that makes the history
// non-linearizable. Each line shows the call and return times, the client, the request and the
// response.
func explainMisfit(m porcupine.Model, ops []porcupine.Operation) string {
	for _, part := range m.Partition(ops) {
		slices.SortFunc(part, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
		n := sort.Search(len(part), func(n int) bool {
			return porcupine.CheckOperationsTimeout(m, answered(part, n+1), time.Minute) == porcupine.Illegal
		})
		if n == len(part) {
			continue
		}
		const shown = 40
		list, begin := answered(part, n+1), part[0].Call
		var sb strings.Builder
		for _, op := range list[max(0, len(list)-shown):] {
			fmt.Fprintf(&sb, "\n%10.3f to %10.3f s, client %d: %+v: %+v",
				float64(op.Call-begin)/1e9, float64(op.Return-begin)/1e9, op.ClientId, op.Input, op.Output)
		}
		return sb.String()
	}
	return ""
}

// answered returns the history as of the nth response. Changes that were still in progress at that
// point may have taken effect, so they are listed before the completed operations.
func answered(part []porcupine.Operation, n int) (list []porcupine.Operation) {
	for _, op := range part[n:] {
		if out := op.Output.(interface{ open(in any) any }).open(op.Input); out != nil && op.Call < part[n-1].Return {
			op.Output, op.Return = out, math.MaxInt64
			list = append(list, op)
		}
	}
	return append(list, part[:n]...)
}
