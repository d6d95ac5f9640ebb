// Command rainsql runs SQL and RQL over files, logs and live streams, either locally or on a
// cluster.
//
// About 1.4 ms of the 8 ms startup time is spent in the cluster's libraries, which register
// protobuf messages during initialization.
package main

import (
	"os"
)

func main() {
	reduceGCFrequency()
	os.Exit(run(os.Args[1:], streams{in: os.Stdin, out: os.Stdout, err: os.Stderr}))
}
