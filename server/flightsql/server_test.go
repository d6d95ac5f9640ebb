package flightsql_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/flight"
	client "github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/flightsql"
	"github.com/rainsql/rainsql/server/session"
)

// serve starts a server in a temporary working directory and returns a client.
func serve(t *testing.T) *client.Client {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("n,s\n1,x\n2,y\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}})
	at := listen(t, session.Open(e))
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return connect(t, at)
}

// listen starts a server that runs until the end of the test and returns its address.
func listen(t *testing.T, access session.Access) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- flightsql.Serve(ctx, l, access) }()
	t.Cleanup(func() {
		end()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

func connect(t *testing.T, at string) *client.Client {
	t.Helper()
	c, err := client.NewClient(at, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// rowsOf formats a result's columns and rows as a string.
func rowsOf(c *client.Client, info *flight.FlightInfo, err error) string {
	if err != nil {
		return errorText(err)
	}
	if len(info.Endpoint) != 1 {
		return fmt.Sprintf("%d endpoints", len(info.Endpoint))
	}
	r, err := c.DoGet(context.Background(), info.Endpoint[0].Ticket)
	if err != nil {
		return errorText(err)
	}
	defer r.Release()
	promised, err := flight.DeserializeSchema(info.Schema, memory.DefaultAllocator)
	if err != nil || !promised.Equal(r.Schema()) {
		return fmt.Sprintf("%s where %s was promised, %v", r.Schema(), promised, err)
	}
	var lines []string
	for _, f := range r.Schema().Fields() {
		lines = append(lines, f.Name+" "+f.Type.String())
	}
	lines = []string{strings.Join(lines, ", ")}
	for r.Next() {
		for row := range int(r.RecordBatch().NumRows()) {
			var values []string
			for _, col := range r.RecordBatch().Columns() {
				values = append(values, valueOf(col, row))
			}
			lines = append(lines, strings.Join(values, ","))
		}
	}
	if r.Err() != nil {
		lines = append(lines, errorText(r.Err()))
	}
	return strings.Join(lines, "\n")
}

func valueOf(col arrow.Array, row int) string {
	if u, ok := col.(*array.DenseUnion); ok {
		return u.Field(u.ChildID(row)).ValueStr(int(u.ValueOffset(row)))
	}
	if b, ok := col.(*array.Binary); ok {
		schema, err := flight.DeserializeSchema(b.Value(row), memory.DefaultAllocator)
		if err == nil {
			return strings.ReplaceAll(fmt.Sprint(schema.Fields()), ", nullable", "")
		}
	}
	return col.ValueStr(row)
}

// errorText formats err with its gRPC code.
func errorText(err error) string {
	return status.Code(err).String() + ": " + status.Convert(err).Message()
}

func TestQueries(t *testing.T) {
	c := serve(t)
	for _, tt := range []struct{ text, want string }{
		{"FROM a", "n int64, s utf8\n1,x\n2,y"},
		{"SELECT sum(n) AS total FROM a WHERE s <> 'z'", "total int64\n3"},
		{"SELECT n FROM a WHERE false", "n int64"},
		{"CREATE TABLE b AS SELECT 7 AS x", ""},
		{"FROM b", "x int64\n7"},
		{"SET row_limit = 1", ""}, // the setting applies to later calls on the same connection
		{"FROM a", "InvalidArgument: the query returns more than row_limit = 1 rows"},
		{"SET row_limit = 0", ""},
		{"LET one = (FROM a FILTER n = 1)", ""},
		{"FROM one", "n int64, s utf8\n1,x"},
		{"SELECT m FROM a", "InvalidArgument: query:1:8: column \"m\" does not exist in a.csv\n  1 | SELECT m FROM a\n    |        ^ available columns: n, s"},
		{"FROM a; FROM a", "n int64, s utf8\n1,x\n2,y\nInvalidArgument: query:1:9: only one statement in a request may return rows"},
		{"FROM './missing.csv'", "InvalidArgument: "},
		{"FROM stdin", "InvalidArgument: query:1:6: cannot read rows from standard input"},
		{"", ""},
	} {
		info, err := c.Execute(t.Context(), tt.text)
		if got := rowsOf(c, info, err); got != tt.want &&
			(!strings.Contains(tt.want, ": ") || !strings.HasPrefix(got, tt.want)) {
			t.Errorf("%s: %s", tt.text, got)
		}
	}
	schema, err := c.GetExecuteSchema(t.Context(), "FROM a")
	if err != nil {
		t.Fatal(err)
	}
	if fields, err := flight.DeserializeSchema(schema.Schema, memory.DefaultAllocator); err != nil ||
		fields.NumFields() != 2 {
		t.Errorf("%v, %v", fields, err)
	}
}

func TestPreparedStatements(t *testing.T) {
	c := serve(t)
	bind := func(p *client.PreparedStatement, fields []arrow.Field, rows string) {
		t.Helper()
		batch, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, nil),
			strings.NewReader(rows))
		if err != nil {
			t.Fatal(err)
		}
		defer batch.Release()
		p.SetParameters(batch)
	}
	number := arrow.Field{Name: "1", Type: arrow.PrimitiveTypes.Int64, Nullable: true}
	text := arrow.Field{Name: "2", Type: arrow.BinaryTypes.String, Nullable: true}
	for _, tt := range []struct {
		text   string
		fields []arrow.Field
		rows   string
		want   string
	}{
		{"FROM a FILTER n = ?", []arrow.Field{number}, `[{"1": 2}]`, "n int64, s utf8\n2,y"},
		{"SELECT 5 -? AS x, $2 || '?' AS y", []arrow.Field{number, text}, `[{"1": -3, "2": "it's"}]`,
			"x int64, y utf8\n8,it's?"},
		{"SELECT n FROM a ORDER BY ?, n DESC LIMIT $1", []arrow.Field{number}, `[{"1": 1}]`, "n int64\n2"},
		{"SELECT typeof($1) AS t, $1 - TIME '9:00' = 30m AS same",
			[]arrow.Field{{Name: "1", Type: arrow.FixedWidthTypes.Time32s}}, `[{"1": "09:30:00"}]`,
			"t utf8, same bool\nTIME,true"},
		{"SELECT $1 AS t", []arrow.Field{{Name: "1", Type: arrow.FixedWidthTypes.Time64ns}},
			`[{"1": "09:30:00.250000000"}]`, "t utf8\n09:30:00.25"},
		{"SELECT typeof($1) AS t, $1 AS u", []arrow.Field{{
			Name: "1", Type: &arrow.FixedSizeBinaryType{ByteWidth: 16},
			Metadata: arrow.MetadataFrom(map[string]string{"ARROW:extension:name": "arrow.uuid"}),
		}}, `[{"1": "oO68mZwLTvi7bWu5vTgKEQ=="}]`, "t utf8, u utf8\nUUID,a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
		{"SELECT 1.1::FLOAT32 = ? AS same", []arrow.Field{{Name: "1", Type: arrow.PrimitiveTypes.Float32}},
			`[{"1": 1.1}]`, "same bool\ntrue"},
		{"FROM a LIMIT ?", []arrow.Field{number}, `[{"1": 1}]`, "n int64, s utf8\n1,x"},
		{"FROM a FILTER n = $least OR s = $name", []arrow.Field{
			{Name: "name", Type: arrow.BinaryTypes.String}, {Name: "least", Type: arrow.PrimitiveTypes.Int32},
		}, `[{"name": "y", "least": 5}]`, "n int64, s utf8\n2,y"},
		{"SELECT count(*) AS c FROM a GROUP BY ?", []arrow.Field{number}, `[{"1": 7}]`, "c int64\n2"},
		{"SELECT hex(?) AS x", []arrow.Field{{Name: "1", Type: arrow.BinaryTypes.Binary}}, `[{"1": "/wA="}]`,
			"x utf8\nFF00"},
		{"SELECT ? AS x", []arrow.Field{text}, `[{"2": null}]`, "x utf8\n(null)"},
		{"FROM a FILTER n = ?", nil, "", "InvalidArgument: the statement has 1 unbound parameters"},
		{"FROM a FILTER n = ?", []arrow.Field{number, text}, `[{"1": 1, "2": "x"}]`,
			"InvalidArgument: the statement has 1 parameters, but 2 values were supplied"},
		{"FROM a FILTER n = ?", []arrow.Field{number}, `[{"1": 1}, {"1": 2}]`,
			"InvalidArgument: a query accepts only one row of parameters"},
		{"FROM a", nil, "", "n int64, s utf8\n1,x\n2,y"},
	} {
		p, err := c.Prepare(t.Context(), tt.text)
		if err != nil {
			t.Fatal(tt.text, err)
		}
		if p.DatasetSchema().NumFields() == 0 {
			t.Errorf("%s: the result columns are missing", tt.text)
		}
		if tt.fields != nil {
			bind(p, tt.fields, tt.rows)
		}
		info, err := p.Execute(t.Context())
		if got := rowsOf(c, info, err); got != tt.want {
			t.Errorf("%s: %s", tt.text, got)
		}
		if err := p.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}

	p, err := c.Prepare(t.Context(), "SELECT ? AS x INTO 'b.csv' (mode = 'append')")
	if err != nil || p.DatasetSchema().NumFields() > 0 {
		t.Fatalf("%v, %v", p, err)
	}
	bind(p, []arrow.Field{number}, `[{"1": 4}, {"1": 5}]`)
	if rows, err := p.ExecuteUpdate(t.Context()); rows != 2 || err != nil {
		t.Errorf("%d rows, %v", rows, err)
	}
	if rows, err := c.ExecuteUpdate(t.Context(), "SELECT 6 AS x INTO 'b.csv' (mode = 'append')"); rows != 1 ||
		err != nil {
		t.Errorf("%d rows, %v", rows, err)
	}
	for _, text := range []string{"CREATE TABLE one AS SELECT 1 AS x", "INSERT INTO one SELECT 2",
		"INSERT INTO one SELECT 3 RETURNING x"} {
		if rows, err := c.ExecuteUpdate(t.Context(), text); rows != 1 || err != nil {
			t.Errorf("%s: %d rows, %v", text, rows, err)
		}
	}
	info, err := c.Execute(t.Context(), "FROM b SORT x")
	if got := rowsOf(c, info, err); got != "x int64\n4\n5\n6" {
		t.Error(got)
	}
	if _, err := c.ExecuteUpdate(t.Context(), "FROM b"); status.Code(err) != codes.InvalidArgument {
		t.Errorf("rows as an update: %v", err)
	}
}

func TestIngest(t *testing.T) {
	c := serve(t)
	batch, _, err := array.RecordFromJSON(memory.DefaultAllocator,
		arrow.NewSchema([]arrow.Field{{Name: "x", Type: arrow.PrimitiveTypes.Int64}}, nil),
		strings.NewReader(`[{"x": 1}, {"x": 2}]`))
	if err != nil {
		t.Fatal(err)
	}
	defer batch.Release()
	const (
		create, missing = client.TableDefinitionOptionsTableNotExistOptionCreate,
			client.TableDefinitionOptionsTableNotExistOptionFail
		fail, add, replace = client.TableDefinitionOptionsTableExistsOptionFail,
			client.TableDefinitionOptionsTableExistsOptionAppend, client.TableDefinitionOptionsTableExistsOptionReplace
	)
	for _, tt := range []struct {
		ifNotExist client.TableDefinitionOptionsTableNotExistOption
		ifExists   client.TableDefinitionOptionsTableExistsOption
		code       codes.Code
		want       string
	}{
		{missing, add, codes.NotFound, ""},
		{create, fail, codes.OK, "x int64\n1\n2"},
		{create, fail, codes.AlreadyExists, "x int64\n1\n2"},
		{missing, add, codes.OK, "x int64\n1\n2\n1\n2"},
		{create, replace, codes.OK, "x int64\n1\n2"},
	} {
		rows, err := array.NewRecordReader(batch.Schema(), []arrow.RecordBatch{batch})
		if err != nil {
			t.Fatal(err)
		}
		n, err := c.ExecuteIngest(t.Context(), rows, &client.ExecuteIngestOpts{
			Table: "it's", TableDefinitionOptions: &client.TableDefinitionOptions{
				IfNotExist: tt.ifNotExist, IfExists: tt.ifExists,
			},
		})
		if status.Code(err) != tt.code || err == nil && n != 2 {
			t.Errorf("%+v: %d rows, %v", tt, n, err)
		}
		if tt.want != "" {
			info, err := c.Execute(t.Context(), `FROM "it's"`)
			if got := rowsOf(c, info, err); got != tt.want {
				t.Errorf("%+v: %s", tt, got)
			}
		}
	}
	info, err := c.Execute(t.Context(), "SELECT name FROM system.files")
	if got := rowsOf(c, info, err); got != "name utf8\nit's.parquet" {
		t.Errorf("the store has %s", got)
	}
}

func TestIngestMatchesColumnsByName(t *testing.T) {
	c := serve(t)
	if _, err := c.ExecuteUpdate(t.Context(), "CREATE TABLE t (low BIGINT, high BIGINT)"); err != nil {
		t.Fatal(err)
	}
	number := arrow.PrimitiveTypes.Int64
	schema := arrow.NewSchema([]arrow.Field{{Name: "high", Type: number}, {Name: "low", Type: number}}, nil)
	rows := array.NewJSONReader(strings.NewReader(`{"high": 9, "low": 1}`), schema)
	defer rows.Release()
	options := &client.TableDefinitionOptions{IfExists: client.TableDefinitionOptionsTableExistsOptionAppend}
	if _, err := c.ExecuteIngest(t.Context(), rows,
		&client.ExecuteIngestOpts{Table: "t", TableDefinitionOptions: options}); err != nil {
		t.Fatal(err)
	}
	info, err := c.Execute(t.Context(), "FROM t")
	if got := rowsOf(c, info, err); got != "low int64, high int64\n1,9" {
		t.Error(got)
	}
}

// Calls on one connection run concurrently and see each other's settings.
func TestConcurrentQueries(t *testing.T) {
	c := serve(t)
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			info, err := c.Execute(t.Context(), fmt.Sprintf("SELECT sum(n) + %d AS x FROM a", i))
			if got := rowsOf(c, info, err); got != fmt.Sprintf("x int64\n%d", i+3) {
				t.Errorf("%d: %s", i, got)
			}
			if _, err := c.ExecuteUpdate(t.Context(), fmt.Sprintf("LET l%d = (FROM a)", i)); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
}

func TestListings(t *testing.T) {
	c := serve(t)
	if _, err := c.ExecuteUpdate(t.Context(), "CREATE VIEW v AS SELECT s FROM './a.csv'"); err != nil {
		t.Fatal(err)
	}
	ctx, pattern := t.Context(), "_"
	for _, tt := range []struct {
		of   string
		call func() (*flight.FlightInfo, error)
		want string
	}{
		{"info", func() (*flight.FlightInfo, error) {
			return c.GetSqlInfo(ctx, []client.SqlInfo{client.SqlInfoFlightSqlServerTransaction})
		}, "8,1"},
		{"catalogs", func() (*flight.FlightInfo, error) { return c.GetCatalogs(ctx) }, "rainsql"},
		{"schemas", func() (*flight.FlightInfo, error) {
			return c.GetDBSchemas(ctx, &client.GetDBSchemasOpts{})
		}, "rainsql,public"},
		{"types of tables", func() (*flight.FlightInfo, error) { return c.GetTableTypes(ctx) }, "BASE TABLE\nVIEW"},
		{"tables", func() (*flight.FlightInfo, error) {
			return c.GetTables(ctx, &client.GetTablesOpts{TableNameFilterPattern: &pattern, IncludeSchema: true})
		}, "rainsql,public,a,BASE TABLE,[n: type=int64 s: type=utf8]\nrainsql,public,v,VIEW,[s: type=utf8]"},
		{"views", func() (*flight.FlightInfo, error) {
			return c.GetTables(ctx, &client.GetTablesOpts{TableTypes: []string{"VIEW"}})
		}, "rainsql,public,v,VIEW"},
		{"escaped pattern and common type name", func() (*flight.FlightInfo, error) {
			return c.GetTables(ctx, &client.GetTablesOpts{
				TableNameFilterPattern: new(`\a`), TableTypes: []string{"TABLE"},
			})
		}, "rainsql,public,a,BASE TABLE"},
		{"keys", func() (*flight.FlightInfo, error) { return c.GetPrimaryKeys(ctx, client.TableRef{Table: "a"}) }, ""},
		{"keys of others", func() (*flight.FlightInfo, error) {
			return c.GetImportedKeys(ctx, client.TableRef{Table: "a"})
		}, ""},
		{"types", func() (*flight.FlightInfo, error) {
			date := int32(91)
			return c.GetXdbcTypeInfo(ctx, &date)
		}, "DATE,91,10,',',(null),1,false,3,false,false,false,DATE,(null),(null),91,(null),(null),(null)"},
	} {
		info, err := tt.call()
		_, rows, _ := strings.Cut(rowsOf(c, info, err), "\n")
		if rows != tt.want {
			t.Errorf("%s: %s", tt.of, rows)
		}
	}
}
