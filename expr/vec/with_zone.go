package vec

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
)

// WithZone takes a column of type t and labels its TIMESTAMPs with the given time zone. Its
// DATETIMEs get no zone. This affects only how the values are formatted. The caller must release
// the result.
func WithZone(a arrow.Array, t types.Type, zone string) arrow.Array {
	data := withZoneData(a.Data(), t, zone)
	if data == nil {
		a.Retain()
		return a
	}
	defer data.Release()
	return array.MakeFromData(data)
}

// withZoneData implements WithZone. It returns nil if d needs no change.
func withZoneData(d arrow.ArrayData, t types.Type, zone string) arrow.ArrayData {
	switch dt := d.DataType().(type) {
	case *arrow.TimestampType:
		if t.Kind == types.Datetime {
			zone = ""
		}
		if !t.HasClock() || dt.TimeZone == zone {
			return nil
		}
		return array.NewData(&arrow.TimestampType{Unit: dt.Unit, TimeZone: zone}, d.Len(), d.Buffers(), nil,
			d.NullN(), d.Offset())
	case *arrow.ListType:
		if t.Kind != types.List {
			return nil
		}
		elem := withZoneData(d.Children()[0], *t.Elem, zone)
		if elem == nil {
			return nil
		}
		defer elem.Release()
		return array.NewData(arrow.ListOf(elem.DataType()), d.Len(), d.Buffers(), []arrow.ArrayData{elem},
			d.NullN(), d.Offset())
	case *arrow.StructType:
		if t.Kind != types.Struct || len(t.Fields) != len(d.Children()) {
			return nil
		}
		children, fields, changed := make([]arrow.ArrayData, len(t.Fields)), dt.Fields(), false
		for i, c := range d.Children() {
			if children[i] = withZoneData(c, t.Fields[i].Type, zone); children[i] == nil {
				c.Retain()
				children[i] = c
				continue
			}
			changed, fields[i].Type = true, children[i].DataType()
		}
		defer func() {
			for _, c := range children {
				c.Release()
			}
		}()
		if changed {
			return array.NewData(arrow.StructOf(fields...), d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
		}
	}
	return nil
}
