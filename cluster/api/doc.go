// Package api defines the cluster's gRPC messages and services. `make generate` generates the Go
// code from the .proto files.
package api
