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

// AllowOthers is AllowAllBut without knowledge of the machine's interfaces.
//
// Deprecated: Use AllowAllBut.
func AllowOthers(ip netip.Addr) error { return AllowAllBut(nil)(ip) }

// AllowAllBut returns the default rule for a server's queries. It refuses the server's own machine,
// link-local addresses and cloud metadata services, since services there trust local clients. own
// returns the machine's addresses other than loopback, and may be nil.
func AllowAllBut(own func() ([]netip.Addr, error)) func(netip.Addr) error {
	return func(ip netip.Addr) error {
		ip = ip.Unmap().WithZone("")
		isThisNetwork := ip.Is4() && ip.As4()[0] == 0 // some systems route all of 0.0.0.0/8 to loopback
		isLocal := ip.IsLoopback() || ip.IsUnspecified() || isThisNetwork || ip.IsLinkLocalUnicast() || ip.IsMulticast() || isMetadataService(ip)
		if !isLocal && own != nil {
			list, err := own()
			if err != nil {
				return fmt.Errorf("%w: the server cannot list its own addresses (%v); its operator can name the allowed URLs with --allow-places", ErrNotAllowed, err)
			}
			isLocal = slices.Contains(list, ip)
		}
		if isLocal {
			return fmt.Errorf("%w: %s is an address of the server's own machine; its operator can allow it with --allow-places", ErrNotAllowed, ip)
		}
		return nil
	}
}

// isMetadataService reports the metadata addresses that are not link-local: those of AWS and Google
// Cloud over IPv6, and that of Alibaba Cloud.
func isMetadataService(ip netip.Addr) bool {
	return slices.Contains([]string{"fd00:ec2::254", "fd00:ec2::23", "fd20:ce::254", "100.100.100.200"}, ip.String())
}

// MachineAddresses returns a function that lists the addresses of this machine's interfaces, which can
// change while a server runs, and those of the hosts under which it is advertised, as behind NAT.
// Each of advertised is a host, a host with a port, or empty.
func MachineAddresses(advertised ...string) func() ([]netip.Addr, error) {
	resolved := sync.OnceValue(func() (list []net.IP) {
		for _, host := range advertised {
			if name, _, err := net.SplitHostPort(host); err == nil {
				host = name
			}
			found, _ := net.LookupIP(host) // a server whose name does not resolve fails to start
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

// AllowList returns a check of addresses that allows those which begin like one of the list, such as s3://logs or https://*.example.org/public/.
func AllowList(list []string) (func(address string) error, error) {
	for _, entry := range list {
		if u, err := url.Parse(entry); err != nil || u.Scheme == "" || u.Host == "" {
			return nil, fmt.Errorf("%q is not the beginning of an address, such as https://*.example.org or s3://logs", entry)
		}
	}
	return func(address string) error {
		for _, entry := range list {
			if allows(entry, address) {
				return nil
			}
		}
		return &connect.Error{File: secrets.Mask(address), Msg: "is not among the places that this cluster's queries may reach", Hint: "its operator lists them with --allow-places", Err: ErrNotAllowed}
	}, nil
}

func allows(entry, address string) bool {
	e, entryErr := url.Parse(entry)
	if rest, ok := strings.CutPrefix(address, "s3://"); ok { // %, ? and # are ordinary characters in a key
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
	folder := strings.TrimSuffix(e.Path, "/")
	isBelow := func(p string) bool { return p == folder || strings.HasPrefix(p, folder+"/") }
	// Web servers and some object stores resolve "..", and S3 itself does not, so both readings must be inside.
	return folder == "" || isBelow(path.Clean("/"+a.Path)) && (a.Scheme != "s3" || isBelow(a.Path))
}
