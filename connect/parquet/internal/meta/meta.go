// Package meta reads and writes the metadata of a Parquet file, namely the footer and the page
// headers, as plain data. It validates only the structure, so callers must validate the values.
package meta

// Physical is the storage type of values.
type Physical int32

// The physical types.
const (
	Boolean Physical = iota
	Int32
	Int64
	Int96
	Float
	Double
	ByteArray
	FixedByteArray
)

// Repetition specifies whether a field is required, optional or repeated.
type Repetition int32

// The repetition types.
const (
	Required Repetition = iota
	Optional
	Repeated
)

// Logical specifies how to interpret stored values. It covers both logical types and the deprecated
// converted types.
type Logical uint8

// The logical types.
const (
	None Logical = iota
	String
	Enum
	JSON
	BSON
	UUID
	Map
	List
	Decimal
	Date
	TimeMillis
	TimeMicros
	TimeNanos
	TimestampMillis
	TimestampMicros
	TimestampNanos
	Uint8
	Uint16
	Uint32
	Uint64
	Int8
	Int16
	PlainInt32
	PlainInt64
	Interval
	Float16
	Unknown // values are always NULL
	Foreign // an unsupported type, named by Element.LogicalName
)

// Encoding is the encoding of the values in a page.
type Encoding int32

// The encodings.
const (
	Plain                Encoding = 0
	PlainDictionary      Encoding = 2
	RLE                  Encoding = 3
	BitPacked            Encoding = 4
	DeltaBinaryPacked    Encoding = 5
	DeltaLengthByteArray Encoding = 6
	DeltaByteArray       Encoding = 7
	RLEDictionary        Encoding = 8
	ByteStreamSplit      Encoding = 9
)

// Codec is the compression codec of pages.
type Codec int32

// The codecs.
const (
	Uncompressed Codec = iota
	Snappy
	Gzip
	LZO
	Brotli
	LZ4
	Zstd
	LZ4Raw
)

// An Element is a node of the schema tree. Elements are stored in preorder.
type Element struct {
	Name        string
	Physical    Physical
	IsLeaf      bool // the element has a physical type
	Length      int32
	Repetition  Repetition
	Children    int32
	Logical     Logical
	LogicalName string // name of a Foreign logical type
	Scale       int32
	Precision   int32
	LocalTime   bool // a TIMESTAMP without a time zone
}

// TableKey is the key under which the footer stores the definition of a table.
const TableKey = "rainsql.table"

// File is the decoded footer. Groups are in footer order.
type File struct {
	Schema    []Element
	Rows      int64
	Groups    []Group
	CreatedBy string
	Table     string // the value of TableKey in the key-value metadata
	Encrypted bool
	Orders    []bool // for each leaf, whether min_value and max_value use the type's sort order; nil if unspecified
}

// A Group is a row group. Its column metadata is decoded on demand.
type Group struct {
	Rows    int64
	Columns []byte // the Thrift-encoded list of column chunks
	Encoded []byte // the whole row group as it appears in the footer

	decoded []Chunk // nil unless KeepDecoded was called
}

// A Chunk is the metadata of one column in a row group.
type Chunk struct {
	Elsewhere    bool // set if the chunk is stored in another file
	Encrypted    bool
	HasMeta      bool
	Physical     Physical
	Codec        Codec
	Values       int64 // number of values, including NULLs
	Compressed   int64 // size in bytes, including page headers
	DataPage     int64 // offset of the first data page
	Dictionary   int64 // offset of the dictionary page; 0 if unspecified
	Stats        Statistics
	Path         []string // used only for writing
	Encodings    []Encoding
	Uncompressed int64
}

// Statistics holds the bounds of a chunk or page. A nil bound is unknown. The bounds share memory
// with the footer.
type Statistics struct {
	Min, Max       []byte // in the type's sort order
	OldMin, OldMax []byte // deprecated bounds, in signed order
	Nulls          int64  // -1 if unknown
	NaNs           int64  // -1 if unknown
	MaxExact       bool
	Inexact        bool // the writer has declared that a bound may not occur in the data
}

// Page types.
const (
	DataPage       = 0
	IndexPage      = 1
	DictionaryPage = 2
	DataPageV2     = 3
)

// Page is the header of a page.
type Page struct {
	Type         int32
	Uncompressed int32
	Compressed   int32
	CRC          uint32
	HasCRC       bool
	HasHeader    bool // the type-specific header is present
	Values       int32
	Encoding     Encoding
	DefEncoding  Encoding
	RepEncoding  Encoding
	Nulls        int32 // only in version 2 data pages
	Rows         int32 // only in version 2 data pages
	DefBytes     int32 // only in version 2 data pages
	RepBytes     int32 // only in version 2 data pages
	Packed       bool  // the values are compressed with the chunk's codec
}
