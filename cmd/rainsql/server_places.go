package main

import (
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine/places"
)

// limitPlaces configures which URLs queries may access and loads their credentials. Credentials in
// the server's own environment are ignored, because every user of the cluster could use them.
func (f *serverFlags) limitPlaces() (err error) {
	access := external.Access{Getenv: func(string) string { return "" }, IsShared: true}
	if f.secrets != "" {
		if access.Getenv, err = external.ReadSecrets(f.secrets); err != nil {
			return err
		}
	}
	access.CheckIP = external.AllowAllBut(external.MachineAddresses(f.cfg.Advertise, f.cfg.GossipAdvertise))
	access.CacheBytes = f.cfg.Governor.CacheBytes(external.DefaultCacheBytes)
	if len(f.allowPlaces) > 0 {
		access.CheckIP = nil
		if access.CheckAddress, err = external.AllowList(f.allowPlaces); err != nil {
			return usagef("--allow-places: %v", err)
		}
	}
	f.external = places.NewExternalClients(access)
	return nil
}
