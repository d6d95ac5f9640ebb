package json

import (
	"cmp"
	"errors"
	"io"
	"runtime"

	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
)

// readKeys returns the keys of the sampled rows with the shapes of their values. To reduce planning
// latency, each batch is processed in a separate goroutine, and the results are merged in row
// order.
func (s *sampler) readKeys(r connect.Reader) (*keyShapes, error) {
	keys := newFields()
	// The variable named rows counts the valid rows, and the one named coming counts the rows in
	// pending batches.
	rows, coming, ended := 0, 0, false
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
				first.err = cmp.Or(first.keys.budget.err, keys.budget.err)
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
			if !errors.Is(err, io.EOF) { // this error is reported only if the earlier rows have none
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

// sampledKeys is the result of sampling one batch.
type sampledKeys struct {
	rows int // number of rows to examine
	keys *keyShapes
	good int // number of valid rows
	err  error
	done chan struct{} // nil if there is no goroutine to wait for

	panicked any // a recovered panic, which the wait method rethrows

	faults bool // some rows were not valid JSON
	parts  bool // set if some invalid rows look like part of a value or like several values
}

// add records the keys and values of the rows in batch b.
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
