package state

import (
	"encoding/binary"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// recordLeaseOwner records which server opened a lease, if a server did. It also drops the owner
// records of leases that have ended.
func (s *State) recordLeaseOwner(e Entry) {
	if e.Files.Kind != namespace.LeaseOpen || e.Node.IsZero() {
		return
	}
	txn := s.owners.Edit()
	for k := range s.owners.All() {
		if !s.files.IsLeaseOpen(binary.BigEndian.Uint64(k)) {
			txn.Delete(k)
		}
	}
	txn.Set(leaseKey(e.Files.Lease), Holder{Node: e.Node, Incarnation: e.Incarnation})
	s.owners = txn.Map()
}

// endLostLeases ends the leases of servers that are down, evicted or restarted. The blocks written
// under those leases will never be committed, so there is no need to wait for the leases to expire.
func (s *State) endLostLeases() {
	var ended []namespace.Entry
	owners := s.owners
	for k, h := range s.owners.All() {
		if n, ok := s.Node(h.Node); !ok || n.Incarnation != h.Incarnation || n.Status == Down || n.Status == Evicted {
			ended = append(ended, namespace.Entry{Kind: namespace.LeaseClose, Lease: binary.BigEndian.Uint64(k)})
			owners = owners.Without(k)
		}
	}
	if len(ended) > 0 {
		s.files, _ = namespace.ApplyAll(s.files, s.index, ended, nil) // closing an expired lease fails harmlessly
		s.owners = owners
	}
}

func leaseKey(id uint64) []byte { return binary.BigEndian.AppendUint64(nil, id) }
