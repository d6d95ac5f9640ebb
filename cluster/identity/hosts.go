package identity

import (
	"fmt"
	"net"
	"strings"
)

// CheckHost returns an error unless the given host is an IP address or DNS name that can appear in
// a certificate.
func CheckHost(host string) error {
	if net.ParseIP(host) != nil {
		return nil
	}
	labels := strings.Split(host, ".")
	ok := len(host) <= 253
	for _, l := range labels {
		ok = ok && len(l) > 0 && len(l) <= 63 && l[0] != '-' && l[len(l)-1] != '-'
		for _, c := range l {
			ok = ok && (letterOrDigit(c) || c == '-' || c == '_')
		}
	}
	// An all-numeric last label indicates a mistyped IP address.
	if !ok || strings.Trim(labels[len(labels)-1], "0123456789") == "" {
		return fmt.Errorf("%.260q is not a valid host: use a DNS name or an IP address, without a port", host)
	}
	return nil
}
