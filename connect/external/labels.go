package external

import (
	"mime"
	"net/http"
	"path"
	"strings"
)

// Labels holds the server's description of a file's content. Servers are often wrong, so the
// content itself takes precedence when it is conclusive.
type Labels struct {
	MediaType   string // media type from Content-Type, in lowercase
	Charset     string // character set, in lowercase
	Name        string // file name from Content-Disposition or the final URL
	HasNextPage bool   // the response is one page of a longer result
}

func labelsOf(response *http.Response) (l Labels) {
	h := response.Header
	mediaType, params, _ := mime.ParseMediaType(h.Get("Content-Type"))
	l.MediaType, l.Charset = mediaType, strings.ToLower(params["charset"])
	_, params, _ = mime.ParseMediaType(h.Get("Content-Disposition"))
	if l.Name = params["filename"]; l.Name == "" && response.Request != nil {
		l.Name = path.Base(response.Request.URL.Path)
	}
	l.HasNextPage = h.Get("X-Next-Page") != "" || hasNextLink(strings.Join(h.Values("Link"), ","))
	return l
}

// hasNextLink reports whether a Link header (RFC 8288) has the relation "next".
func hasNextLink(header string) bool {
	for link := range strings.SplitSeq(strings.ToLower(header), "<") {
		_, params, _ := strings.Cut(link, ">")
		for param := range strings.SplitSeq(params, ";") {
			name, value, _ := strings.Cut(param, "=")
			for relation := range strings.FieldsSeq(strings.Trim(value, "\"', \t")) {
				if strings.TrimSpace(name) == "rel" && relation == "next" {
					return true
				}
			}
		}
	}
	return false
}
