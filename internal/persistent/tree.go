package persistent

import iradix "github.com/hashicorp/go-immutable-radix/v2"

// tree is the radix tree that backs a Map. A nil tree is empty. The type is not generic and its
// methods are not inlined, so the generic radix tree code is compiled only here rather than in
// every package whose types contain a Map.
type tree struct{ of any }

var empty = iradix.New[any]()

func radix(t *tree) *iradix.Tree[any] {
	if t == nil {
		return empty
	}
	return t.of.(*iradix.Tree[any])
}

//go:noinline
func (t *tree) length() int { return radix(t).Len() }

//go:noinline
func (t *tree) get(key []byte) (any, bool) { return radix(t).Get(key) }

//go:noinline
func (t *tree) with(key []byte, v any) *tree {
	of, _, _ := radix(t).Insert(key, v)
	return &tree{of}
}

//go:noinline
func (t *tree) without(key []byte) *tree {
	of, _, had := radix(t).Delete(key)
	if !had {
		return t
	}
	return &tree{of}
}

//go:noinline
func (t *tree) walk(prefix []byte, f func([]byte, any) bool) {
	radix(t).Root().WalkPrefix(prefix, f)
}

//go:noinline
func (t *tree) edit() *edit { return &edit{radix(t).Txn()} }

type edit struct{ txn any }

//go:noinline
func (e *edit) get(key []byte) (any, bool) { return e.txn.(*iradix.Txn[any]).Get(key) }

//go:noinline
func (e *edit) set(key []byte, v any) { e.txn.(*iradix.Txn[any]).Insert(key, v) }

//go:noinline
func (e *edit) delete(key []byte) { e.txn.(*iradix.Txn[any]).Delete(key) }

//go:noinline
func (e *edit) done() *tree { return &tree{e.txn.(*iradix.Txn[any]).CommitOnly()} }
