package messages_test

import (
	"reflect"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/flight"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"google.golang.org/protobuf/proto"

	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// samples maps messages of this package to their arrow-go equivalents.
func samples() map[any]proto.Message {
	text, yes, number, half, id := "it's", false, messages.Fixed64(-5), 0.5, int32(-5)
	return map[any]proto.Message{
		&messages.FlightInfo{
			Schema: []byte("s"), FlightDescriptor: &messages.FlightDescriptor{
				Type: messages.CommandDescriptor, Cmd: []byte{0, 200},
			},
			Endpoint: []messages.FlightEndpoint{{Ticket: messages.Ticket{Ticket: []byte("t")}},
				{}}, TotalRecords: -1, TotalBytes: 1 << 40, Ordered: true,
		}: &flight.FlightInfo{
			Schema:           []byte("s"),
			FlightDescriptor: &flight.FlightDescriptor{Type: pb.FlightDescriptor_CMD, Cmd: []byte{0, 200}},
			Endpoint:         []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: []byte("t")}}, {}},
			TotalRecords:     -1,
			TotalBytes:       1 << 40, Ordered: true,
		},
		&messages.SessionOptions{Options: []messages.SessionOption{{Name: "o",
			Value: messages.OptionValue{String: &text}}}}: &flight.SetSessionOptionsRequest{
			SessionOptions: map[string]*flight.SessionOptionValue{
				"o": {OptionValue: &pb.SessionOptionValue_StringValue{StringValue: text}},
			},
		},
		&messages.OptionValue{Bool: &yes}: &flight.SessionOptionValue{
			OptionValue: &pb.SessionOptionValue_BoolValue{},
		},
		&messages.OptionValue{Int64: &number}: &flight.SessionOptionValue{
			OptionValue: &pb.SessionOptionValue_Int64Value{Int64Value: -5},
		},
		&messages.OptionValue{Double: &half}: &flight.SessionOptionValue{
			OptionValue: &pb.SessionOptionValue_DoubleValue{DoubleValue: 0.5},
		},
		&messages.GetSQLInfo{Info: []uint32{1, 300}}: &pb.CommandGetSqlInfo{
			Info: []uint32{1, 300},
		},
		&messages.GetTables{NamePattern: &text, Types: []string{"a", "b"}, IncludeSchema: true}: &pb.CommandGetTables{
			TableNameFilterPattern: &text, TableTypes: []string{"a", "b"}, IncludeSchema: true,
		},
		&messages.GetXdbcTypeInfo{DataType: &id}: &pb.CommandGetXdbcTypeInfo{DataType: &id},
		&messages.FlightData{DataHeader: []byte("h"), DataBody: []byte("b")}: &flight.FlightData{
			DataHeader: []byte("h"), DataBody: []byte("b"),
		},
	}
}

func TestSameBytes(t *testing.T) {
	for ours, theirs := range samples() {
		there := theirs.ProtoReflect().New().Interface()
		if err := proto.Unmarshal(messages.Marshal(ours), there); err != nil || !proto.Equal(there, theirs) {
			t.Errorf("%T is read as %v, %v", ours, there, err)
		}
		b, err := proto.Marshal(theirs)
		if err != nil {
			t.Fatal(err)
		}
		here := reflect.New(reflect.TypeOf(ours).Elem()).Interface()
		if err := messages.Unmarshal(b, here); err != nil || !reflect.DeepEqual(here, ours) {
			t.Errorf("%v is read as %+v, %v", theirs, here, err)
		}
	}
}

// FuzzUnmarshal checks that arbitrary input either fails to decode or decodes to a message that can
// be encoded and decoded again.
func FuzzUnmarshal(f *testing.F) {
	var kinds []reflect.Type
	for m := range samples() {
		kinds = append(kinds, reflect.TypeOf(m).Elem())
		f.Add(messages.Marshal(m))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, kind := range kinds {
			m, again := reflect.New(kind).Interface(), reflect.New(kind).Interface()
			if messages.Unmarshal(b, m) != nil {
				continue
			}
			if err := messages.Unmarshal(messages.Marshal(m), again); err != nil {
				t.Errorf("%T: %v", m, err)
			}
		}
	})
}
