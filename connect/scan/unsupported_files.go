package scan

import (
	"bytes"
	"strings"

	"github.com/rainsql/rainsql/connect"
)

// An unsupportedKind is a kind of file that cannot be read as text. The word FILE in its hint is
// replaced with the file's name.
type unsupportedKind struct {
	magic string // leading bytes; "" if not distinctive
	ends  string // usual file extension, or ""
	what  string
	hint  string
}

const asCSV = "convert it to CSV first, in a spreadsheet application or with: soffice --convert-to csv FILE"

var (
	workbook = unsupportedKind{what: "is an Excel workbook", hint: "use format = 'xlsx'"}
	archive  = unsupportedKind{what: "is a zip archive", hint: "add the extension .zip, or use (format = 'csv.zip')"}
)

var kinds = []unsupportedKind{
	{"\x1F\x8B", "", "is compressed with gzip", "add the extension .gz, or use (format = 'csv.gz')"},
	{"\x28\xB5\x2F\xFD", "", "is compressed with zstd", "add the extension .zst, or use (format = 'csv.zst')"},
	{"PAR1", "", "is a Parquet file", "use format = 'parquet'"},
	{"ARROW1", "", "is an Arrow file", "use format = 'arrow'"},
	{"BZh", "", "is compressed with bzip2", "add the extension .bz2, or use (format = 'csv.bz2')"},
	{"\xFD7zXZ\x00", "", "is compressed with xz", "add the extension .xz, or use (format = 'csv.xz')"},
	{"7z\xBC\xAF\x27\x1C", ".7z", "is a 7z archive", "extract it first: 7z x FILE"},
	{"SQLite format 3\x00", ".sqlite", "is an SQLite database",
		"export a table to CSV first: sqlite3 -header -csv FILE 'SELECT * FROM name' > name.csv"},
	{"\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1", ".xls", "is a legacy Excel workbook", asCSV},
	{"%PDF-", ".pdf", "is a PDF document", "extract the table to CSV first"},
	{"Obj\x01", ".avro", "is an Avro file", "convert it to Parquet or JSON Lines first"},
	{"ORC", ".orc", "is an ORC file", "convert it to Parquet first"},
	{"", ".ods", "is an OpenDocument spreadsheet", asCSV},
	{"", ".html", "is a web page", webHint},
}

const webHint = "the download may have returned a login or error page; open it in a browser and download the " +
	"data file itself"

func (k unsupportedKind) fault(display string) error {
	return &connect.Error{File: display, Msg: k.what, Hint: strings.ReplaceAll(k.hint, "FILE", shellWord(display))}
}

// shellWord quotes a name if it contains shell metacharacters.
func shellWord(name string) string {
	if strings.ContainsAny(name, " \t\n'\"\\$&|;<>()*?[]#~`{}!") {
		return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
	}
	return name
}

// CheckName returns an error if the extension of path indicates an unsupported file type.
func CheckName(path, display string) error {
	lower := strings.ToLower(path)
	for _, k := range kinds {
		if k.ends != "" && strings.HasSuffix(lower, k.ends) {
			return k.fault(display)
		}
	}
	return nil
}

// checkForeign returns an error if the first bytes of a file match the signature of a known binary
// or HTML file type.
func checkForeign(head []byte, display string) error {
	for _, k := range kinds {
		// the signature could also be the start of a text file
		short := len(k.magic) <= 4 && k.magic[:min(1, len(k.magic))] >= "A" && k.magic[:min(1, len(k.magic))] <= "z"
		if k.magic != "" && bytes.HasPrefix(head, []byte(k.magic)) && (!short || bytes.IndexByte(head, 0) >= 0) {
			return k.fault(display)
		}
	}
	begin := bytes.ToLower(bytes.TrimLeft(head[:min(len(head), 512)], "\xEF\xBB\xBF \t\r\n"))
	switch {
	case bytes.HasPrefix(begin, []byte("<!doctype html")), bytes.HasPrefix(begin, []byte("<html")):
		return unsupportedKind{what: "is a web page", hint: webHint}.fault(display)
	case !bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return nil
	case bytes.Contains(head, []byte("xl/")), bytes.Contains(head, []byte("[Content_Types].xml")):
		return workbook.fault(display)
	case bytes.Contains(head, []byte("opendocument.spreadsheet")):
		return unsupportedKind{what: "is an OpenDocument spreadsheet", hint: asCSV}.fault(display)
	}
	return archive.fault(display)
}
