package dag

import (
	"fmt"
	"math"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
)

// Input lists the files that a scan reads.
type Input = connector.Input

// InputFile is one version of a file, or a slice of it.
type InputFile = connector.InputFile

// ErrChanged indicates that a file has changed since the graph was planned. Use errors.Is to check
// for it.
var ErrChanged = connector.ErrChanged

// InputFiles returns g.Inputs. It exists for connectors, which cannot import this package.
func (g *Graph) InputFiles() []Input { return g.Inputs }

// Input returns the input for path, or nil if the graph has none.
func (g *Graph) Input(path string) *Input {
	for i := range g.Inputs {
		if g.Inputs[i].Path == path {
			return &g.Inputs[i]
		}
	}
	return nil
}

// Scans returns the distinct paths that the graph reads, in stage order.
func (g *Graph) Scans() []string {
	var list []string
	seen := map[string]bool{}
	for _, st := range g.Stages {
		for _, o := range st.Ops {
			if s, ok := o.Spec.(*Scan); ok && !seen[s.Path] {
				seen[s.Path] = true
				list = append(list, s.Path)
			}
		}
	}
	return list
}

// checkInputs rejects inputs that no scan reads, invalid file descriptions, and conflicting
// descriptions of the same file.
func (g *Graph) checkInputs() error {
	scanned := map[string]bool{}
	if len(g.Inputs) > 0 {
		for _, path := range g.Scans() {
			scanned[path] = true
		}
	}
	known := map[string]InputFile{}
	for _, in := range g.Inputs {
		if !scanned[in.Path] {
			return fmt.Errorf("input %q is unused or is listed twice", in.Path)
		}
		delete(scanned, in.Path)
		if len(in.Files) == 0 {
			return fmt.Errorf("input %q has no files", in.Path)
		}
		total := int64(0)
		seen := map[string]bool{}
		for _, f := range in.Files {
			if f.Name == "" || (f.ID == 0 || f.Generation == 0) != registry.Lookup(f.Name).Versioned || f.Size < 0 ||
				f.Size > math.MaxInt64-total {
				return fmt.Errorf("input %q: invalid file %q with id %d, generation %d, %d bytes",
					in.Path, f.Name, f.ID, f.Generation, f.Size)
			}
			if f.From < 0 || f.From > f.Size || f.Lines < 0 || f.Lines > f.From {
				return fmt.Errorf("input %q: file %q of %d bytes cannot be read from offset %d after %d lines",
					in.Path, f.Name, f.Size, f.From, f.Lines)
			}
			if other, ok := known[f.Name]; seen[f.Name] || ok && other != f {
				return fmt.Errorf("input %q: file %q is listed twice", in.Path, f.Name)
			}
			total += f.Size
			seen[f.Name], known[f.Name] = true, f
		}
	}
	return nil
}
