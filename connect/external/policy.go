package external

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/secrets"
)

// AllowOthers is like AllowAllBut, but does not check the machine's interface addresses.
//
// Deprecated: Use AllowAllBut.
func AllowOthers(ip netip.Addr) error { return AllowAllBut(nil)(ip) }

// AllowAllBut returns the default IP check for a server's queries. It rejects the server's own
// machine, link-local addresses and cloud metadata services, because services at those addresses
// trust local clients. The argument named own is a function that returns the machine's non-loopback
// addresses. It may be nil.
func AllowAllBut(own func() ([]netip.Addr, error)) func(netip.Addr) error {
	return func(ip netip.Addr) error {
		ip = ip.Unmap().WithZone("")
		isThisNetwork := ip.Is4() && ip.As4()[0] == 0 // some systems route all of 0.0.0.0/8 to loopback
		isLocal := ip.IsLoopback() || ip.IsUnspecified() || isThisNetwork || ip.IsLinkLocalUnicast() ||
			ip.IsMulticast() || isMetadataService(ip)
		if !isLocal && own != nil {
			list, err := own()
			if err != nil {
				return fmt.Errorf("%w: the server cannot list its own IP addresses (%v); "+
					"ask the operator to list the allowed URLs with --allow-places", ErrNotAllowed, err)
			}
			isLocal = slices.Contains(list, ip)
		}
		if isLocal {
			return fmt.Errorf("%w: %s is an address of the server's own machine; ask the operator to allow it with "+
				"--allow-places", ErrNotAllowed, ip)
		}
		return nil
	}
}

// isMetadataService reports whether ip is a cloud metadata address that is not link-local. These
// are the IPv6 addresses used by AWS and Google Cloud, and the address used by Alibaba Cloud.
func isMetadataService(ip netip.Addr) bool {
	return slices.Contains([]string{"fd00:ec2::254", "fd00:ec2::23", "fd20:ce::254", "100.100.100.200"}, ip.String())
}

// MachineAddresses returns a function that lists this machine's IP addresses. The list contains the
// interface addresses, which can change while a server runs. It also contains the addresses of the
// advertised hosts, which can be different behind NAT. Each advertised host is a host, a host:port
// pair, or empty.
func MachineAddresses(advertised ...string) func() ([]netip.Addr, error) {
	resolved := sync.OnceValue(func() (list []net.IP) {
		for _, host := range advertised {
			if name, _, err := net.SplitHostPort(host); err == nil {
				host = name
			}
			found, _ := net.LookupIP(host) // ignore errors; an unresolvable name already prevents startup
			list = append(list, found...)
		}
		return list
	})
	return func() ([]netip.Addr, error) {
		interfaces, err := net.InterfaceAddrs()
		ips := slices.Clone(resolved())
		for _, a := range interfaces {
			if network, ok := a.(*net.IPNet); ok {
				ips = append(ips, network.IP)
			}
		}
		list := make([]netip.Addr, len(ips))
		for i, ip := range ips {
			addr, _ := netip.AddrFromSlice(ip)
			list[i] = addr.Unmap()
		}
		return list, err
	}
}

// AllowList returns a function that allows only URLs that start with one of the prefixes in list,
// such as s3://logs or https://*.example.org/public/.
func AllowList(list []string) (func(address string) error, error) {
	for _, entry := range list {
		if u, err := url.Parse(entry); err != nil || u.Scheme == "" || u.Host == "" {
			return nil, fmt.Errorf("%q is not a URL prefix, such as https://*.example.org or s3://logs", entry)
		}
	}
	return func(address string) error {
		for _, entry := range list {
			if allows(entry, address) {
				return nil
			}
		}
		return &connect.Error{
			File: secrets.Mask(address), Msg: "queries on this cluster are not allowed to access this URL",
			Hint: "ask the operator to allow it with --allow-places", Err: ErrNotAllowed,
		}
	}, nil
}

func allows(entry, address string) bool {
	e, entryErr := url.Parse(entry)
	if rest, ok := strings.CutPrefix(address, "s3://"); ok { // %, ? and # are ordinary characters in an S3 key
		bucket, key, _ := strings.Cut(rest, "/")
		address = (&url.URL{Scheme: "s3", Host: bucket, Path: "/" + key}).String()
	}
	a, err := url.Parse(address)
	if entryErr != nil || err != nil || !strings.EqualFold(e.Scheme, a.Scheme) || e.Port() != a.Port() {
		return false
	}
	host, wanted := strings.ToLower(a.Hostname()), strings.ToLower(e.Hostname())
	if end, ok := strings.CutPrefix(wanted, "*"); ok && !strings.HasSuffix(host, end) || !ok && host != wanted {
		return false
	}
	dir := strings.TrimSuffix(e.Path, "/")
	isBelow := func(p string) bool { return p == dir || strings.HasPrefix(p, dir+"/") }
	// Web servers resolve ".." in paths. Some object stores do too, but S3 itself and databases do
	// not. For URLs other than web URLs, the path must therefore be under the prefix whether or not
	// ".." is resolved.
	isWeb := a.Scheme == "http" || a.Scheme == "https"
	return dir == "" || isBelow(path.Clean("/"+a.Path)) && (isWeb || isBelow(a.Path))
}
