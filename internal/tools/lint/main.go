// Command lint runs the project's analyzers as a go vet -vettool. It selects the analyzers and
// suppresses permitted findings. The go command caches the results for unchanged packages.
package main

import (
	"encoding/json"
	"log"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"codeberg.org/polyfloyd/go-errorlint/errorlint"
	"github.com/gordonklaus/ineffassign/pkg/ineffassign"
	"github.com/gostaticanalysis/nilerr"
	"github.com/kisielk/errcheck/errcheck"
	"github.com/timakin/bodyclose/passes/bodyclose"
	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/analysis/unitchecker"
	"honnef.co/go/tools/analysis/lint"
	"honnef.co/go/tools/quickfix"
	"honnef.co/go/tools/simple"
	"honnef.co/go/tools/staticcheck"
	"honnef.co/go/tools/stylecheck"
)

const module = "github.com/rainsql/rainsql"

// disabledChecks lists the staticcheck checks that this project does not use.
var disabledChecks = []string{
	"ST1003",           // requires uppercase initialisms in names
	"QF1001", "QF1008", // simplifications of conditions and selectors; the longer form is often clearer
}

func main() {
	skipForeign()
	debug.SetGCPercent(-1) // GC took a third of the time, and one package needs only a few hundred MB
	debug.SetMemoryLimit(1 << 30)
	errcheck.DefaultExcludedSymbols = append(errcheck.DefaultExcludedSymbols, "fmt.Fprint", "fmt.Fprintf",
		"fmt.Fprintln")
	layers, err := layers()
	if err != nil {
		log.Fatal(err)
	}
	inTests := []*analysis.Analyzer{
		errorlint.NewAnalyzer(), ineffassign.Analyzer, nilerr.Analyzer, bodyclose.Analyzer, layers, unused, spelling,
		conversions, documented, questions,
	}
	for _, of := range [][]*lint.Analyzer{
		staticcheck.Analyzers, simple.Analyzers, stylecheck.Analyzers, quickfix.Analyzers,
	} {
		for _, a := range of {
			if !slices.Contains(disabledChecks, a.Analyzer.Name) {
				inTests = append(inTests, a.Analyzer)
			}
		}
	}
	for _, a := range inTests {
		silence(a, true)
	}
	silence(errcheck.Analyzer, false)
	silence(storageKind, false)
	silence(errorText, false)
	unitchecker.Main(slices.Concat(vet.Suite, inTests,
		[]*analysis.Analyzer{errcheck.Analyzer, storageKind, errorText})...)
}

// skipForeign exits early if go vet is requesting analysis facts about a package outside this
// module. Computing those facts would take longer than everything else, and the analyzers already
// know the relevant facts about the standard library.
func skipForeign() {
	if len(os.Args) != 2 || !strings.HasSuffix(os.Args[1], ".cfg") {
		return
	}
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	var of unitchecker.Config
	if err := json.Unmarshal(text, &of); err != nil {
		log.Fatal(err)
	}
	if of.VetxOnly && !strings.HasPrefix(of.ImportPath, module) {
		if err := os.WriteFile(of.VetxOutput, nil, 0o666); err != nil {
			log.Fatal(err)
		}
		os.Exit(0)
	}
}
