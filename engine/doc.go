// Package engine parses, plans and runs queries and returns their rows to the caller. In embedded
// mode everything runs in this process; a cluster runs the same plans.
//
// Package engine/stream runs statements that use FOLLOW. Package connect/connector defines the
// interface to the systems that store the data.
package engine
