package engine

import (
	"fmt"
	"os"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
)

// warnOfIgnoredOptions reports source options that do not apply to a file. They are not errors,
// because earlier releases accepted them. o has its format resolved.
func (cat *catalog) warnOfIgnoredOptions(path string, o connect.Options) {
	if o.Sheet != "" && formats.WithoutCompression(o.Format) != "xlsx" {
		cat.notices = append(cat.notices, path+": the option sheet is ignored, because the file is not a workbook")
	}
	// Without a known extension, the content may have shown that the file is an archive.
	named, known := formats.DetectByName(path)
	if o.Member != "" && known && !strings.HasSuffix(named, ".zip") && !strings.HasSuffix(o.Format, ".zip") {
		cat.notices = append(cat.notices, path+": the option member is ignored, because the file is not a zip archive")
	}
}

// warnIfAppendHidesLocalFile warns if an append creates a file in the store while queries have so far
// read the local file of that name. INSERT emits an identical notice, so the two are deduplicated.
func (cat *catalog) warnIfAppendHidesLocalFile(p places.Place, path string, o connect.Options) {
	if mode, _ := o.WriteMode(); mode != connect.Append || !connect.IsStored(path) || !cat.ReadsLocalFiles() {
		return
	}
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !p.Exists(path) {
		cat.notices = append(cat.notices, fmt.Sprintf(
			"'%s' is created in the file store and will hide the local file; to change that one, write './%[1]s'", path))
	}
}
