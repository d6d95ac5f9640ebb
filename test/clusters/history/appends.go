package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rainsql/rainsql/sdfs"
)

// Appends records a history of appends to and reads of a few files. It is safe for concurrent use.
type Appends struct {
	mu    sync.Mutex
	ops   []porcupine.Operation
	wrong []error
}

// An appendOrRead appends a token to a file, or reads the file if the token is empty. Its result
// has the type "content".
type appendOrRead struct{ file, token string }

type content struct {
	unknown bool
	text    string
}

func (content) open(in any) any {
	if in.(appendOrRead).token == "" {
		return nil
	}
	return content{unknown: true}
}

// appendModel specifies that a file contains all of its appends in a single order. The final
// contents of the files reveal that order, so the checker does not need to try any other order. The
// state is the number of bytes of the final contents that have been written so far.
func appendModel(final map[string]string) porcupine.Model {
	return porcupine.Model{
		Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
			byFile := map[string][]porcupine.Operation{}
			for _, op := range history {
				name := op.Input.(appendOrRead).file
				byFile[name] = append(byFile[name], op)
			}
			var parts [][]porcupine.Operation
			for _, p := range byFile {
				parts = append(parts, p)
			}
			return parts
		},
		Init: func() any { return 0 },
		Step: func(s, in, out any) (bool, any) {
			n, a, c := s.(int), in.(appendOrRead), out.(content)
			whole := final[a.file]
			switch {
			case a.token == "":
				return c.text == whole[:n], s
			case !strings.Contains(" "+whole, " "+a.token):
				return c.unknown, s // the append never took effect
			}
			return strings.HasPrefix(whole[n:], a.token), n + len(a.token)
		},
	}
}

// Finish reads the files and returns their contents. It must be called after all appends have
// finished.
func (h *Appends) Finish(ctx context.Context, s *sdfs.Store) (map[string]string, error) {
	final := map[string]string{}
	for i := range appendedFiles {
		name := fmt.Sprint("appended", i)
		c, says, err := askAppends(ctx, s, appendOrRead{file: name})
		if !says || err != nil {
			return nil, fmt.Errorf("%s cannot be looked at: %w", name, err)
		}
		final[name] = c.text
	}
	return final, nil
}

// appendedFiles is the number of files that clients append to.
const appendedFiles = 2

// Work runs one client that appends and reads until ctx is done. Some operations use short
// timeouts.
func (h *Appends) Work(ctx context.Context, s *sdfs.Store, id int, seed uint64) {
	rnd := rand.New(rand.NewPCG(seed, uint64(id)))
	for i := 0; ctx.Err() == nil; i++ {
		in := appendOrRead{file: fmt.Sprint("appended", rnd.IntN(appendedFiles))}
		if rnd.IntN(2) == 0 {
			in.token = fmt.Sprintf("%d.%d ", id, i)
		}
		h.do(s, id, in, time.Duration(500+rnd.IntN(6000))*time.Millisecond)
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(rnd.IntN(500)) * time.Millisecond):
		}
	}
}

func (h *Appends) do(s *sdfs.Store, id int, in appendOrRead, patience time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	op := porcupine.Operation{ClientId: id, Input: in, Call: time.Now().UnixNano()}
	out, says, err := askAppends(ctx, s, in)
	op.Output, op.Return = out, time.Now().UnixNano()
	if out.unknown {
		op.Return = math.MaxInt64
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil {
		h.wrong = append(h.wrong, fmt.Errorf("%+v: %w", in, err))
	}
	if says {
		h.ops = append(h.ops, op)
	}
}

func askAppends(ctx context.Context, s *sdfs.Store, in appendOrRead) (c content, says bool, err error) {
	if in.token != "" {
		err := s.Append(ctx, in.file, []byte(in.token))
		switch {
		case err == nil:
			return c, true, nil
		case errors.Is(err, sdfs.ErrUnknown):
			return content{unknown: true}, true, nil
		}
		return c, false, nil // the append had no effect
	}
	f, err := s.OpenFile(ctx, in.file)
	if errors.Is(err, sdfs.ErrNotFound) {
		return c, true, nil
	}
	if err != nil {
		return c, false, nil // a failed read provides no information
	}
	defer f.Close() //nolint:errcheck // read-only
	var text strings.Builder
	if _, err := io.Copy(&text, io.NewSectionReader(f, 0, f.Size())); err != nil {
		return c, false, fmt.Errorf("an open file could not be read: %w", err)
	}
	return content{text: text.String()}, true, nil
}

// Count returns the number of recorded operations and the number whose outcome is unknown.
func (h *Appends) Count() (all, unknown int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, op := range h.ops {
		if op.Output.(content).unknown {
			unknown++
		}
	}
	return len(h.ops), unknown
}

// Check returns an error if the history is not linearizable. The "final" argument is the result of
// Finish.
func (h *Appends) Check(final map[string]string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.wrong) > 0 {
		return errors.Join(h.wrong...)
	}
	return checkLinearizable(appendModel(final), h.ops)
}
