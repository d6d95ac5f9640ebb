// Package archive reads files from zip archives.
package archive

import (
	"archive/zip"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// IsZip reports whether the first bytes of a file, given in head, are the zip signature.
func IsZip(head []byte) bool { return strings.HasPrefix(string(head), "PK\x03\x04") }

// Open returns the contents and the name of a member of a zip archive. If no member is named, Open
// selects a file automatically, provided that the archive has only one file or that isData returns
// true for only one. On success, the result takes ownership of the input.
func Open(in scan.Input, member, display string, isData func(name string) bool) (scan.Input, string, error) {
	if in.Size() < 0 {
		return nil, "", &connect.Error{
			File: display, Msg: "cannot read a zip archive from a pipe because its index is at the end",
			Hint: "write it to a file first",
		}
	}
	scan.Prefetch(in, 0, in.Size())
	z, err := zip.NewReader(in, in.Size())
	if err != nil {
		return nil, "", &connect.Error{
			File: display, Msg: "not a valid zip archive: " + err.Error(), Hint: "copy or download it again", Err: err,
		}
	}
	var files, data []*zip.File
	names := []string{}
	for _, f := range z.File {
		if f.FileInfo().IsDir() || strings.HasPrefix(f.Name, "__MACOSX/") || strings.HasPrefix(path.Base(f.Name), ".") {
			continue
		}
		files, names = append(files, f), append(names, f.Name)
		if member != "" && strings.EqualFold(f.Name, member) || member == "" && isData(f.Name) {
			data = append(data, f)
		}
	}
	if len(data) == 0 && member == "" && len(files) == 1 {
		data = files
	}
	if exact := slices.IndexFunc(data, func(f *zip.File) bool { return f.Name == member }); exact >= 0 {
		data = data[exact : exact+1] // prefer the exact match; the others differ from it only in case
	}
	switch {
	case len(files) == 0:
		return nil, "", &connect.Error{File: display, Msg: "the archive contains no files", Err: connect.ErrEmpty}
	case len(data) == 0 && member != "":
		return nil, "", &connect.Error{
			File: display, Msg: "the archive does not contain " + member, Hint: connect.Suggest(member, names),
		}
	case len(data) != 1:
		return nil, "", &connect.Error{
			File: display, Msg: "the archive contains multiple files: " + listed(names),
			Hint: "select one after the file name: (member = '" + names[0] + "')",
		}
	}
	name := data[0].Name
	r, err := OpenFile(z, data[0])
	if _, described := errors.AsType[*connect.Error](err); described {
		return nil, "", connect.WithFile(err, display)
	} else if err != nil {
		return nil, "", &connect.Error{
			File: display, Msg: name + " cannot be decompressed: " + err.Error(),
			Hint: "extract the archive with another tool", Err: err,
		}
	}
	m := &Member{content: &memberReader{r, name, display}, archive: in, size: data[0].UncompressedSize64}
	m.BufferedStream = scan.NewBufferedStream(m.content)
	if others := slices.DeleteFunc(names, func(other string) bool { return other == name }); member == "" &&
		len(others) > 0 {
		m.Notice = fmt.Sprintf("read %s from the archive; add (member = '%s') after the file name to read one of the "+
			"other files: %s",
			name, strings.ReplaceAll(others[0], "'", "''"), listed(others))
	}
	return m, name, nil
}

// maxListed is the maximum number of names in a message.
const maxListed = 10

func listed(names []string) string {
	if len(names) > maxListed {
		return strings.Join(names[:maxListed], ", ") + ", …"
	}
	return strings.Join(names, ", ")
}
