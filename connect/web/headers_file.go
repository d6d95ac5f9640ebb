package web

import (
	"fmt"
	"net/textproto"
	"os"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// headersVariable is the environment variable that names a file of `URL-PREFIX Name: value` lines.
// Headers are not query options, so that tokens stay out of plans, logs and stored jobs.
const headersVariable = "RAINSQL_HTTP_HEADERS"

// A scopedHeader is sent with every request whose URL is accepted by the header's check function.
type scopedHeader struct {
	check       func(address string) error
	name, value string
}

// reservedHeaders lists the headers that users cannot set, because they determine which bytes a
// response contains.
var reservedHeaders = []string{"Range", "If-Range", "If-Match", "Accept-Encoding"}

func readHeaders(file string) (list []scopedHeader, err error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, &connect.Error{Msg: fmt.Sprintf("cannot read %s: %s", headersVariable, err)}
	}
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		check, err := external.AllowList(words[:1])
		name, value, ok := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), words[0]), ":")
		name = textproto.CanonicalMIMEHeaderKey(strings.TrimSpace(name))
		problem := "" // the message must never quote the line, which may contain a secret
		switch {
		case err != nil, !ok, name == "", strings.ContainsAny(name, " \t"):
			problem = "expected a line such as: https://api.example.org/ Authorization: Bearer TOKEN"
		case slices.Contains(reservedHeaders, name):
			problem = "the header " + name + " cannot be set"
		}
		if problem != "" {
			return nil, &connect.Error{Msg: fmt.Sprintf("%s:%d: %s", file, i+1, problem)}
		}
		list = append(list, scopedHeader{check, name, strings.TrimSpace(value)})
	}
	return list, nil
}
