package functions

import (
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"
)

// networkFunctions returns the functions for the URLs and IP addresses in logs. Logs often hold
// malformed values, so these functions return NULL for them. A malformed subnet is an error,
// because it is usually part of the query.
func networkFunctions() []*Entry {
	part := func(name, description, result string, of func(urlParts) string) *Entry {
		name = "url_extract_" + name
		return newEntry(name, description+"; NULL if the URL has none", name+"('https://a.org:8/b?q=1#c')", result).
			addOverload("STRING -> STRING", tryUnaryKernel(textIn, textOut, func(s string) (string, error) {
				return nullIfEmpty(of(splitURL(s)))
			})).setNoLonger()
	}
	return []*Entry{
		part("protocol", "scheme of a URL", "https", func(u urlParts) string { return u.scheme }),
		part("host", "host name of a URL", "a.org", func(u urlParts) string { return u.host }),
		part("path", "path of a URL, not decoded", "/b", func(u urlParts) string { return u.path }),
		part("query", "query string of a URL, not decoded", "q=1", func(u urlParts) string { return u.query }),
		part("fragment", "fragment of a URL, not decoded", "c", func(u urlParts) string { return u.fragment }),
		newEntry("url_extract_port", "port of a URL; NULL if the URL has none",
			"url_extract_port('http://a.org:8/')", "8").
			addOverload("STRING -> INT", tryUnaryKernel(textIn, intOut, urlPort)),
		newEntry("url_extract_parameter", "decoded value of the first query parameter with the given name, or NULL",
			"url_extract_parameter('/find?q=a+b%21', 'q')", "a b!").
			addOverload("STRING, STRING -> STRING", tryBinaryKernel(textIn, textIn, textOut, urlParameter)).
			setNoLonger(),
		newEntry("ip_family", "4 or 6 for an IP address; NULL for any other string", "ip_family('::1')", "6").
			addOverload("STRING -> INT", tryUnaryKernel(textIn, intOut, ipFamily)),
		newEntry("ip_in_subnet",
			"true if an IP address belongs to a subnet in CIDR notation; NULL if it is not an address",
			"ip_in_subnet('10.1.2.3', '10.0.0.0/8')", "true").
			addFailingOverload("STRING, STRING -> BOOL", tryBinaryKernel(textIn, textIn, boolOut, ipInSubnet)),
		newEntry("ip_subnet", "subnet of an IP address with the given prefix length; NULL if it is not an address",
			"ip_subnet('10.1.2.3', 24)", "10.1.2.0/24").
			addFailingOverload("STRING, INT -> STRING", tryBinaryKernel(textIn, intIn, textOut, ipSubnet)),
	}
}

func nullIfEmpty(s string) (string, error) {
	if s == "" {
		return "", errNull
	}
	return s, nil
}

type urlParts struct{ scheme, host, port, path, query, fragment string }

// splitURL splits a URL or a relative reference as in RFC 3986, appendix B. Unlike url.Parse, it
// accepts invalid escapes, which are common in access logs.
func splitURL(s string) (u urlParts) {
	s, u.fragment, _ = strings.Cut(s, "#")
	s, u.query, _ = strings.Cut(s, "?")
	if i := strings.IndexAny(s, ":/"); i > 0 && s[i] == ':' && s[0]|0x20 >= 'a' && s[0]|0x20 <= 'z' {
		u.scheme, s = s[:i], s[i+1:]
	}
	authority, ok := strings.CutPrefix(s, "//")
	if !ok {
		u.path = s
		return u
	}
	if i := strings.IndexByte(authority, '/'); i >= 0 {
		authority, u.path = authority[:i], authority[i:]
	}
	u.host = authority[strings.LastIndexByte(authority, '@')+1:]
	if i := strings.LastIndexByte(u.host, ':'); i > strings.LastIndexByte(u.host, ']') {
		u.host, u.port = u.host[:i], u.host[i+1:]
	}
	u.host = strings.TrimSuffix(strings.TrimPrefix(u.host, "["), "]")
	return u
}

func urlPort(s string) (int64, error) {
	port, err := strconv.ParseUint(splitURL(s).port, 10, 16)
	if err != nil {
		return 0, errNull
	}
	return int64(port), nil
}

func urlParameter(s, name string) (string, error) {
	for pair := range strings.SplitSeq(splitURL(s).query, "&") {
		if key, value, _ := strings.Cut(pair, "="); pair != "" && decodeQueryText(key) == name {
			return decodeQueryText(value), nil
		}
	}
	return "", errNull
}

// decodeQueryText decodes a key or value of a query string. It returns s if s has an invalid escape
// or does not encode UTF-8.
func decodeQueryText(s string) string {
	if decoded, err := url.QueryUnescape(s); err == nil && utf8.ValidString(decoded) {
		return decoded
	}
	return s
}

// parseAddress parses an IP address. Servers that listen on IPv6 log IPv4 clients as
// ::ffff:a.b.c.d, so that form is an IPv4 address.
func parseAddress(s string) (netip.Addr, error) {
	a, err := netip.ParseAddr(s)
	if err != nil {
		return a, errNull
	}
	return a.Unmap().WithZone(""), nil
}

func ipFamily(s string) (int64, error) {
	a, err := parseAddress(s)
	if a.Is4() {
		return 4, err
	}
	return 6, err
}

func ipInSubnet(s, subnet string) (bool, error) {
	p, err := netip.ParsePrefix(subnet)
	if err != nil {
		return false, fmt.Errorf("'%s' is not a subnet such as 10.0.0.0/8", subnet)
	}
	a, err := parseAddress(s)
	return p.Contains(a) || p.Addr().Is4In6() && p.Contains(netip.AddrFrom16(a.As16())), err
}

// ipSubnet limits the prefix length to the length of the address, so that one query can handle both
// families.
func ipSubnet(s string, bits int64) (string, error) {
	if bits < 0 || bits > 128 {
		return "", fmt.Errorf("the prefix length must be from 0 to 128, not %d", bits)
	}
	a, err := parseAddress(s)
	if err != nil {
		return "", err
	}
	return netip.PrefixFrom(a, min(int(bits), a.BitLen())).Masked().String(), nil
}
