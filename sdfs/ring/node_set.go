package ring

import "slices"

// A nodeSet is a set of node indexes. It does not allocate for the small sets that most walks need.
type nodeSet struct {
	few   [16]uint32
	many  []uint64 // bitmap; used once the "few" array is full
	count int
}

// add adds a node and reports whether it was absent. The total argument is the number of nodes in
// the ring.
func (s *nodeSet) add(node uint32, total int) bool {
	switch {
	case s.many != nil:
		if s.many[node/64]&(1<<(node%64)) != 0 {
			return false
		}
	case slices.Contains(s.few[:s.count], node):
		return false
	case s.count < len(s.few):
		s.few[s.count] = node
		s.count++
		return true
	default:
		s.many = make([]uint64, (total+63)/64)
		for _, n := range s.few {
			s.many[n/64] |= 1 << (n % 64)
		}
	}
	s.many[node/64] |= 1 << (node % 64)
	s.count++
	return true
}
