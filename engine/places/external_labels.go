package places

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
)

// A labelledFile holds the first bytes of a remote file, along with the metadata that the file's
// server reported.
type labelledFile struct {
	external.Labels
	head []byte
}

// labelHeadBytes is the number of leading bytes that are checked against a file's metadata.
const labelHeadBytes = 4096

// checkIsData returns an error if a server responded with status 200 but sent a placeholder instead
// of the requested file.
func (f labelledFile) checkIsData(display string) error {
	switch {
	case external.IsWebPage(f.head, f.MediaType):
		return &connect.Error{
			File: display, Msg: "is a web page",
			Hint: "it may be a login or error page: open it in a browser, and use the URL of the data itself",
		}
	case bytes.HasPrefix(f.head, []byte("version https://git-lfs.github.com/spec/")):
		return &connect.Error{
			File: display, Msg: "is a Git LFS pointer, not the file itself",
			Hint: "use the file's download URL, or clone the repository and run git lfs pull",
		}
	}
	return nil
}

var formatsByMediaType = map[string]string{
	"text/csv": "csv", "application/csv": "csv", "text/x-csv": "csv", "text/comma-separated-values": "csv",
	"text/tab-separated-values": "tsv", "text/tsv": "tsv",
	"application/json": "json", "text/json": "json",
	"application/x-ndjson": "jsonl", "application/ndjson": "jsonl", "application/jsonl": "jsonl",
	"application/vnd.apache.arrow.stream":                               "arrows",
	"application/vnd.openxmlformats-officedocument.spreadsheetml.sheet": "xlsx",
}

// declaredFormat returns the format implied by the server's file name or media type, or "" if there
// is none.
func (f labelledFile) declaredFormat() string {
	if format, ok := formats.DetectByName(f.Name); ok && formats.WithoutCompression(format) != "text" {
		return formats.WithoutCompression(format)
	}
	if strings.HasSuffix(f.MediaType, "+json") {
		return "json"
	}
	return formatsByMediaType[f.MediaType]
}

func (f labelledFile) hasZipHeader() bool { return bytes.HasPrefix(f.head, []byte("PK\x03\x04")) }

// isArchive reports whether the file is a zip archive according to both its metadata and its first
// bytes.
func (f labelledFile) isArchive() bool {
	declared := strings.HasSuffix(strings.ToLower(f.Name), ".zip") || strings.Contains(f.MediaType, "zip")
	return declared && f.hasZipHeader()
}

// chooseFormat chooses between the declared format and the format detected from the first lines.
// The declared format wins unless the content contradicts it.
func (f labelledFile) chooseFormat(detected string, lines []byte) string {
	lines = bytes.TrimSpace(bytes.TrimPrefix(lines, scan.BOM))
	isJSON := bytes.HasPrefix(lines, []byte("{")) || bytes.HasPrefix(lines, []byte("["))
	undecided, declared := detected == "text", f.declaredFormat()
	fits := false
	switch declared {
	case "csv", "tsv":
		fits = undecided || detected == "csv"
	case "json", "jsonl":
		fits = undecided && isJSON
	case "xlsx":
		fits = f.hasZipHeader()
	case "arrow", "arrows":
		fits = bytes.HasPrefix(f.head, []byte("\xFF\xFF\xFF\xFF"))
	}
	if fits {
		return declared
	}
	return detected
}

var charsetAliases = map[string]string{
	"iso-8859-1": "latin1", "cp1252": "windows-1252", "cp1251": "windows-1251", "cp1250": "windows-1250",
	"gb2312": "gbk", "shift-jis": "shift_jis", "sjis": "shift_jis", "windows-31j": "shift_jis",
	"iso-8859-9": "windows-1254", "ibm866": "cp866",
}

// encoding returns the declared charset as a value for the encoding option, or "" if it should be
// detected. Many servers declare a default charset for every file, so evidence of Unicode in the
// content takes precedence.
func (f labelledFile) encoding() string {
	name := cmp.Or(charsetAliases[f.Charset], f.Charset)
	if name == "utf-8" || !slices.Contains(connect.Encodings(), name) || compress.Detect(f.head) != "" ||
		f.hasZipHeader() ||
		bytes.HasPrefix(f.head, []byte("\xFF\xFE")) || bytes.HasPrefix(f.head, []byte("\xFE\xFF")) {
		return ""
	}
	if strings.HasPrefix(name, "utf-16") {
		if bytes.IndexByte(f.head, 0) < 0 {
			return ""
		}
		return name
	}
	text := f.head
	for i := 1; i < utf8.UTFMax && len(f.head) == labelHeadBytes && !utf8.Valid(text); i++ {
		text = text[:len(text)-1] // the prefix may end in the middle of a character
	}
	isASCII := !slices.ContainsFunc(text, func(c byte) bool { return c >= utf8.RuneSelf })
	// These two encodings are detected automatically anyway.
	if utf8.Valid(text) && (!isASCII || name == "latin1" || name == "windows-1252") {
		return ""
	}
	return name
}

// notice returns a warning if the response may not be the data that the query expects, and ""
// otherwise.
func (f labelledFile) notice(in scan.Input, format string) string {
	switch {
	case f.HasNextPage || f.declaredFormat() == "json" && f.namesNextPage(in):
		return "the response is paginated, and only one page was read; combine the page URLs with UNION ALL, or " +
			"request a larger page size"
	case f.MediaType == "text/html" && format != "text":
		return "the response has content type text/html: check that it is data and not a login or error page"
	}
	return ""
}

// maxPageBytes is the size of the largest JSON document that is searched for a next-page link.
const maxPageBytes = 1 << 20

// namesNextPage reports whether the file is a single JSON object with a common pagination field.
func (f labelledFile) namesNextPage(in scan.Input) bool {
	if !bytes.HasPrefix(bytes.TrimSpace(f.head), []byte("{")) || in.Size() > maxPageBytes {
		return false
	}
	text, whole := f.head, len(f.head) < labelHeadBytes
	if !whole {
		// Check the bytes that were already read first, to avoid blocking on an endless JSON Lines
		// stream. In such a stream, the first value ends within those bytes.
		if err := json.NewDecoder(bytes.NewReader(text)).Decode(new(json.RawMessage)); !errors.Is(err,
			io.ErrUnexpectedEOF) {
			return false
		}
		text, whole, _ = scan.ReadHead(in, 0, maxPageBytes+1) // the row reader reports any error
	}
	return whole && hasNextField(text, true)
}

func hasNextField(object []byte, descend bool) bool {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil {
		return false
	}
	for name, value := range fields {
		switch strings.NewReplacer("_", "", "@odata.", "").Replace(strings.ToLower(name)) {
		case "next", "nextpage", "nextpagetoken", "nexttoken", "nextcursor", "nextlink", "nexturl", "hasmore",
			"hasnextpage":
			if !slices.Contains([]string{"null", "false", `""`, "0"}, string(value)) {
				return true
			}
		case "links", "paging", "pagination", "meta", "info", "responsemetadata":
			if descend && hasNextField(value, false) {
				return true
			}
		}
	}
	return false
}
