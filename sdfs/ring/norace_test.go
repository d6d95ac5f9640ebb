//go:build !race

package ring

// simulated is the number of nodes in the simulations.
const simulated = 10000
