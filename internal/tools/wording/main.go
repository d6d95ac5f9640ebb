// Command wording checks the prose and line lengths of the files named on its command line. It
// reports nonstandard words in documentation, comments and messages, and overlong lines of Go.
package main

import (
	"fmt"
	"log"
	"os"
)

func main() {
	failed := false
	for _, path := range os.Args[1:] {
		src, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		for _, f := range check(path, src) {
			fmt.Printf("%s:%d: %s\n", path, f.line, f.message)
			failed = true
		}
	}
	if failed {
		os.Exit(1)
	}
}
