package messages

// StatementText holds a query. It represents CommandStatementQuery, CommandStatementUpdate and
// ActionCreatePreparedStatementRequest.
type StatementText struct {
	Query string `pb:"1"`
}

// Handle holds an opaque handle issued by the server. It represents TicketStatementQuery,
// CommandPreparedStatementQuery, CommandPreparedStatementUpdate,
// ActionClosePreparedStatementRequest, DoPutPreparedStatementResult and
// ActionBeginTransactionResult.
type Handle struct {
	Handle []byte `pb:"1"`
}

// PreparedStatement is an ActionCreatePreparedStatementResult.
type PreparedStatement struct {
	Handle          []byte `pb:"1"`
	DatasetSchema   []byte `pb:"2"`
	ParameterSchema []byte `pb:"3"`
	IsUpdate        *bool  `pb:"4"`
}

// UpdateResult is a DoPutUpdateResult.
type UpdateResult struct {
	RecordCount int64 `pb:"1"`
}

// CancelQuery is an ActionCancelQueryRequest. Info is an encoded FlightInfo.
type CancelQuery struct {
	Info []byte `pb:"1"`
}

// GetSQLInfo requests server capabilities by ID. An empty list requests all of them.
type GetSQLInfo struct {
	Info []uint32 `pb:"1"`
}

// GetTables requests a list of tables. The same struct also represents GetDbSchemas, which uses
// only the first two fields. A nil filter matches everything.
type GetTables struct {
	Catalog       *string  `pb:"1"`
	SchemaPattern *string  `pb:"2"`
	NamePattern   *string  `pb:"3"`
	Types         []string `pb:"4"`
	IncludeSchema bool     `pb:"5"`
}

// GetXdbcTypeInfo requests information about a column type, or about all types if DataType is nil.
type GetXdbcTypeInfo struct {
	DataType *int32 `pb:"1"`
}

// Ingest is a CommandStatementIngest, which requests that the following batches be written to a
// table.
type Ingest struct {
	Definition TableDefinition `pb:"1"`
	Table      string          `pb:"2"`
	Schema     *string         `pb:"3"`
	Catalog    *string         `pb:"4"`
	Temporary  bool            `pb:"5"`
}

// TableDefinition specifies what to do if the target table is missing or already exists.
type TableDefinition struct {
	IfNotExist int32 `pb:"1"`
	IfExists   int32 `pb:"2"`
}

// Values for the fields of a TableDefinition.
const (
	FailIfMissing = 2 // for IfNotExist; any other value creates the table
	AppendToTable = 2 // for IfExists
	ReplaceTable  = 3 // for IfExists; any value except this or AppendToTable fails the call
)
