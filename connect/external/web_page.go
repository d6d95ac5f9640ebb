package external

import (
	"bytes"
	"slices"
	"strings"
)

// pageTags lists the tags with which an HTML page can start if it omits <html>.
var pageTags = []string{
	"head", "body", "meta", "title", "script", "style", "link", "form", "div", "h1", "h2", "p", "a", "br", "center",
	"iframe", "span", "main", "table",
}

// IsWebPage reports whether the given first bytes are the start of an HTML page, such as the login
// page of a proxy. The media type alone is not reliable, because many server-side scripts send data
// as text/html.
func IsWebPage(head []byte, mediaType string) bool {
	labelled := mediaType == "text/html" || mediaType == "application/xhtml+xml"
	text := string(bytes.ToLower(bytes.TrimPrefix(head, []byte("\xEF\xBB\xBF"))))
	for closed := true; closed; {
		switch text = strings.TrimSpace(text); {
		case strings.HasPrefix(text, "<!--"):
			_, text, closed = strings.Cut(text, "-->")
		case strings.HasPrefix(text, "<?"):
			_, text, closed = strings.Cut(text, ">")
		default:
			tag, isTag := strings.CutPrefix(text, "<")
			if end := strings.IndexAny(tag, "> \t\r\n/"); end >= 0 {
				if strings.HasPrefix(tag[end:], ">,") || strings.HasPrefix(tag[end:], ">;") {
					return false // this is a CSV header such as <TITLE>,<DATE>
				}
				tag = tag[:end]
			}
			return isTag && (tag == "html" || tag == "!doctype" || labelled && slices.Contains(pageTags, tag))
		}
	}
	return labelled
}
