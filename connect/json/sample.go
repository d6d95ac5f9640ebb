package json

import (
	"cmp"
	"errors"
	"io"
	"runtime"

	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
)

// readKeys returns the keys of the rows with the forms of their values. Each batch has a goroutine, so that a query does not wait
// long for its plan; what they find is put together in the order of the rows.
func (s *sampler) readKeys(r connect.Reader) (*keyShapes, error) {
	keys := newFields()
	rows, coming, ended := 0, 0, false // rows are those that are JSON, coming those of pending
	var pending []*sampledKeys
	for {
		enough := ended || !s.whole && rows+coming >= s.rows
		if len(pending) > 0 && (enough || len(pending) == runtime.GOMAXPROCS(0)) {
			first := pending[0]
			pending = pending[1:]
			first.wait()
			s.found, s.faults, s.parts = s.found || first.good > 0, s.faults || first.faults, s.parts || first.parts
			if first.err == nil {
				keys.merge(first.keys)
				first.err = cmp.Or(first.keys.room.err, keys.room.err)
			}
			if first.err != nil {
				for _, p := range pending {
					p.wait()
				}
				return nil, connect.WithFile(first.err, s.display)
			}
			rows, coming = rows+first.good, coming-first.rows
			continue
		}
		if enough {
			return keys, nil
		}
		b, err := r.Next()
		if err != nil {
			ended = true
			if !errors.Is(err, io.EOF) { // it is told if the rows before are in order
				pending = append(pending, &sampledKeys{err: err})
			}
			continue
		}
		next := &sampledKeys{rows: b.Rows, keys: newFields(), done: make(chan struct{})}
		if !s.whole {
			next.rows = min(b.Rows, s.rows-rows-coming)
		}
		coming += next.rows
		pending = append(pending, next)
		go func() {
			defer close(next.done)
			defer b.Release()
			defer func() { next.panicked = recover() }()
			next.add(b, *s.layout, s.policy)
		}()
	}
}

// sampledKeys is what the rows of a batch show.
type sampledKeys struct {
	rows int // to look at
	keys *keyShapes
	good int // rows that are JSON
	err  error
	done chan struct{} // nil: there is nothing to wait for

	panicked any // of the goroutine; it goes on in the one that waits

	faults bool // some rows were no JSON
	parts  bool // and seem to be parts of values that have several lines, or several values
}

// add notes the keys and values of the rows.
func (k *sampledKeys) add(b *connect.Batch, l layout, policy connect.OnError) {
	col := b.Columns[0].(*array.BinaryView)
	var c checker
	for i := range k.rows {
		fault := k.keys.addRow(col.Value(i), l, &c)
		if fault == nil {
			k.good++
			continue
		}
		k.faults, k.parts = true, k.parts || isPartOfValue(col.Value(i))
		if policy == connect.Fail {
			_, line := b.Origin.Locate(i)
			k.err = &connect.Error{Line: line, Msg: fault.Error(), Hint: rowHint(col.Value(i)), Malformed: true}
			return
		}
	}
}

func (k *sampledKeys) wait() {
	if k.done != nil {
		<-k.done
	}
	if k.panicked != nil {
		panic(k.panicked)
	}
}
