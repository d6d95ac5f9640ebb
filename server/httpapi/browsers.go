package httpapi

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// checkSite rejects cross-site browser requests. Browsers omit the Sec-Fetch-Site header for some
// hosts and the Origin header for images, so every available header is checked.
func checkSite(r *http.Request, localOnly bool) error {
	isForeign := func(header string) bool {
		value := r.Header.Get(header)
		from, err := url.Parse(value)
		return value != "" && (err != nil || !strings.EqualFold(from.Host, r.Host))
	}
	site := r.Header.Get("Sec-Fetch-Site")
	// When tokens are required, skip the Referer check. Another site has no token anyway, and a
	// proxy might not rewrite the header.
	if site != "" && site != "none" && site != "same-origin" || isForeign("Origin") ||
		localOnly && isForeign("Referer") {
		return Refuse(http.StatusForbidden, "cross-site requests are not allowed")
	}
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if localOnly && !isLoopbackName(host) {
		return Refuse(http.StatusForbidden, "host %q is not a loopback name; use localhost or 127.0.0.1", host)
	}
	return nil
}

func isLoopbackName(host string) bool {
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return strings.EqualFold(host, "localhost") || err == nil && ip.Unmap().IsLoopback()
}

// mayBeUnintended reports whether r is a GET request that a browser, link preview or proxy may have
// sent or repeated without the user's intent. It looks for headers that scripts do not send.
func mayBeUnintended(r *http.Request) bool {
	if r.Method != http.MethodGet {
		return false
	}
	for _, header := range []string{"Sec-Fetch-Site", "Sec-Fetch-Dest", "Sec-Purpose", "Referer", "Via"} {
		if r.Header.Get(header) != "" {
			return true
		}
	}
	agent := strings.ToLower(r.UserAgent())
	isBrowser := strings.HasPrefix(agent, "mozilla/") && !strings.Contains(agent, "powershell/")
	return isBrowser || strings.Contains(agent, "bot") || strings.Contains(r.Header.Get("Accept"), "image/")
}
