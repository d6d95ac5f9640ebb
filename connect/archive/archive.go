// Package archive reads a file within a zip archive.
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

// IsZip reports whether a file begins as an archive does.
func IsZip(head []byte) bool { return strings.HasPrefix(string(head), "PK\x03\x04") }

// Open returns the content of a member of an archive, and its name. Without a name it is the only one for which isData holds, or the only one at all. It owns in unless it fails.
func Open(in scan.Input, member, display string, isData func(name string) bool) (scan.Input, string, error) {
	if in.Size() < 0 {
		return nil, "", &connect.Error{File: display, Msg: "a zip archive cannot be read from a pipe, as its index is at the end", Hint: "write it to a file first"}
	}
	scan.Prefetch(in, 0, in.Size())
	z, err := zip.NewReader(in, in.Size())
	if err != nil {
		return nil, "", &connect.Error{File: display, Msg: "is not a zip archive that can be read: " + err.Error(), Hint: "copy or load it again", Err: err}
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
		data = data[exact : exact+1] // other names differ from it only in case
	}
	switch {
	case len(files) == 0:
		return nil, "", &connect.Error{File: display, Msg: "is an archive without files", Err: connect.ErrEmpty}
	case len(data) == 0 && member != "":
		return nil, "", &connect.Error{File: display, Msg: "has no file " + member, Hint: connect.Suggest(member, names)}
	case len(data) != 1:
		return nil, "", &connect.Error{File: display, Msg: "is an archive of several files: " + listed(names), Hint: "name one behind it: (member = '" + names[0] + "')"}
	}
	name := data[0].Name
	r, err := OpenFile(z, data[0])
	if _, described := errors.AsType[*connect.Error](err); described {
		return nil, "", connect.WithFile(err, display)
	} else if err != nil {
		return nil, "", &connect.Error{File: display, Msg: name + " cannot be unpacked: " + err.Error(), Hint: "unpack the archive with another program", Err: err}
	}
	m := &Member{content: &memberReader{r, name, display}, archive: in, size: data[0].UncompressedSize64}
	m.BufferedStream = scan.NewBufferedStream(m.content)
	if others := slices.DeleteFunc(names, func(other string) bool { return other == name }); member == "" && len(others) > 0 {
		m.Notice = fmt.Sprintf("read %s from the archive; (member = '%s') after the file name reads another: %s",
			name, strings.ReplaceAll(others[0], "'", "''"), listed(others))
	}
	return m, name, nil
}

// maxListed is how many names a message has.
const maxListed = 10

func listed(names []string) string {
	if len(names) > maxListed {
		return strings.Join(names[:maxListed], ", ") + ", …"
	}
	return strings.Join(names, ", ")
}
