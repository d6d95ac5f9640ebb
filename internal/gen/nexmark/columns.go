package nexmark

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Columns generates the chosen columns for n rows, starting at the given row. The caller must
// release them.
func (t Table) Columns(mem memory.Allocator, chosen []int, from int64, n int) []arrow.Array {
	g := New(t.Rate, t.Seed)
	if k, ok := t.kind(); ok {
		b := newBuilder(mem, g, k, chosen, n)
		for i := range n {
			b.set(i, Number(k, from+int64(i)))
		}
		return b.finish()
	}
	out := make([]arrow.Array, len(chosen))
	for i, c := range chosen {
		if c == 0 {
			out[i] = kinds(mem, from, n)
		} else {
			out[i] = objects(mem, g, Kind(c-1), from, n)
		}
	}
	return out
}

func kinds(mem memory.Allocator, from int64, n int) arrow.Array {
	f := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), n)
	for i := range f.Values {
		f.Values[i] = int64(KindOf(from + int64(i)))
	}
	return f.Finish()
}

// objects generates the struct column for events of kind k. It is NULL for events of other kinds.
func objects(mem memory.Allocator, g *Generator, k Kind, from int64, n int) arrow.Array {
	all := make([]int, len(schemas[k]))
	for i := range all {
		all[i] = i
	}
	b := newBuilder(mem, g, k, all, n)
	nulls := vec.NewNulls(mem, n)
	for i := range n {
		if at := from + int64(i); KindOf(at) == k {
			b.set(i, at)
		} else {
			b.skip(i)
			nulls.Set(i)
		}
	}
	fields := b.finish()
	defer func() {
		for _, f := range fields {
			f.Release()
		}
	}()
	return vec.NewStruct(types.Type{Kind: types.Struct, Fields: schemas[k]}.Arrow().(*arrow.StructType), n,
		fields, &nulls)
}

// A builder builds the chosen columns for events of one kind, one row at a time.
type builder struct {
	g       *Generator
	kind    Kind
	chosen  []int
	columns []column // indexed like the schema; zero for columns that are not chosen

	person  PersonEvent
	auction AuctionEvent
	bid     BidEvent
}

// A column builds either integers (including timestamps) or strings.
type column struct {
	numbers *vec.FixedBuilder[int64]
	texts   *vec.ViewBuilder
}

func newBuilder(mem memory.Allocator, g *Generator, k Kind, chosen []int, n int) *builder {
	b := &builder{g: g, kind: k, chosen: chosen, columns: make([]column, len(schemas[k]))}
	g.bare = true
	for _, c := range chosen {
		if t := schemas[k][c].Type; t.Kind == types.String {
			b.columns[c].texts = vec.NewViewBuilder(mem, t.Arrow(), n)
		} else {
			b.columns[c].numbers = vec.NewFixedBuilder[int64](mem, t.Arrow(), n)
		}
		g.bare = g.bare && schemas[k][c].Name != "extra"
	}
	return b
}

// set fills row i with event n.
func (b *builder) set(i int, n int64) {
	switch b.kind {
	case Person:
		p := &b.person
		b.g.Person(n, p)
		b.number(0, i, p.ID)
		b.text(1, p.Name)
		b.text(2, p.Email)
		b.text(3, p.Card)
		b.word(4, p.City)
		b.word(5, p.State)
		b.time(6, i, p.At)
		b.text(7, p.Extra)
	case Auction:
		a := &b.auction
		b.g.Auction(n, a)
		b.number(0, i, a.ID)
		b.text(1, a.Item)
		b.text(2, a.Description)
		b.number(3, i, a.InitialBid)
		b.number(4, i, a.Reserve)
		b.time(5, i, a.At)
		b.time(6, i, a.Expires)
		b.number(7, i, a.Seller)
		b.number(8, i, a.Category)
		b.text(9, a.Extra)
	case Bid:
		d := &b.bid
		b.g.Bid(n, d)
		b.number(0, i, d.Auction)
		b.number(1, i, d.Bidder)
		b.number(2, i, d.Price)
		b.word(3, d.Channel)
		b.word(4, d.URL)
		b.time(5, i, d.At)
		b.text(6, d.Extra)
	}
}

// skip sets row i to NULL in all chosen columns.
func (b *builder) skip(i int) {
	for _, c := range b.chosen {
		if col := b.columns[c]; col.texts != nil {
			col.texts.AppendNull()
		} else {
			col.numbers.Set(i)
		}
	}
}

func (b *builder) number(c, i int, v int64) {
	if f := b.columns[c].numbers; f != nil {
		f.Values[i] = v
	}
}

func (b *builder) time(c, i int, ms int64) { b.number(c, i, ms*1000) }

func (b *builder) text(c int, v []byte) {
	if t := b.columns[c].texts; t != nil {
		t.Append(v)
	}
}

func (b *builder) word(c int, v string) {
	if t := b.columns[c].texts; t != nil {
		t.AppendString(v)
	}
}

func (b *builder) finish() []arrow.Array {
	out := make([]arrow.Array, len(b.chosen))
	for i, c := range b.chosen {
		if col := b.columns[c]; col.texts != nil {
			out[i] = col.texts.Finish()
		} else {
			out[i] = col.numbers.Finish()
		}
	}
	return out
}
