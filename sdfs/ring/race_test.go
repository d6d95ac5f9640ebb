//go:build race

package ring

// simulated is the number of nodes in the simulations. It is lower under the race detector, which
// is slow and gains nothing from more nodes.
const simulated = 1000
