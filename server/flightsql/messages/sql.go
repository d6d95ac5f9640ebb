package messages

// StatementText is a text to run: a CommandStatementQuery, a CommandStatementUpdate or an ActionCreatePreparedStatementRequest.
type StatementText struct {
	Query string `pb:"1"`
}

// Handle names something that the server has made: a TicketStatementQuery, a CommandPreparedStatementQuery, a CommandPreparedStatementUpdate, an
// ActionClosePreparedStatementRequest, a DoPutPreparedStatementResult or an ActionBeginTransactionResult.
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

// CancelQuery is an ActionCancelQueryRequest, whose Info is a FlightInfo.
type CancelQuery struct {
	Info []byte `pb:"1"`
}

// GetSQLInfo asks for facts about the server; none: for all.
type GetSQLInfo struct {
	Info []uint32 `pb:"1"`
}

// GetTables asks for tables. GetDbSchemas has the first two of its fields. nil: any will do.
type GetTables struct {
	Catalog       *string  `pb:"1"`
	SchemaPattern *string  `pb:"2"`
	NamePattern   *string  `pb:"3"`
	Types         []string `pb:"4"`
	IncludeSchema bool     `pb:"5"`
}

// GetXdbcTypeInfo asks for the types of columns; nil: for all.
type GetXdbcTypeInfo struct {
	DataType *int32 `pb:"1"`
}

// Ingest asks to write the batches that follow into a table. It is a CommandStatementIngest.
type Ingest struct {
	Definition TableDefinition `pb:"1"`
	Table      string          `pb:"2"`
	Schema     *string         `pb:"3"`
	Catalog    *string         `pb:"4"`
	Temporary  bool            `pb:"5"`
}

// TableDefinition says what becomes of a table that is not there, and of one that is.
type TableDefinition struct {
	IfNotExist int32 `pb:"1"`
	IfExists   int32 `pb:"2"`
}

// The values of a TableDefinition.
const (
	FailIfMissing = 2 // of IfNotExist; otherwise it is created
	AppendToTable = 2 // of IfExists
	ReplaceTable  = 3 // of IfExists; otherwise the call fails
)
