// Package exposition writes metrics in the Prometheus text format.
//
// The Prometheus client library is not used, because its initialization would slow down every run
// of the binary. The tests check the output with the official Prometheus parser.
package exposition

import (
	"bytes"
	"strconv"
	"strings"
)

// ContentType is the content type of Page.Bytes.
const ContentType = "text/plain; version=0.0.4; charset=utf-8"

// A Page is the response to one scrape. The zero value is an empty page.
type Page struct{ buf bytes.Buffer }

// A Sample is one value of a labeled metric.
type Sample struct {
	Label string // the label's value
	Value float64
}

// Bytes returns the contents of the page. The slice aliases the page's buffer.
func (p *Page) Bytes() []byte { return p.buf.Bytes() }

// Gauge writes a gauge metric.
func (p *Page) Gauge(name, help string, value float64) {
	p.writeHeader(name, "gauge", help)
	p.writeLine(name, "", "", value)
}

// Gauges writes a gauge metric with one sample per label value.
func (p *Page) Gauges(name, help, label string, samples []Sample) {
	p.writeHeader(name, "gauge", help)
	p.writeLines(name, label, samples)
}

// A PairSample is one value of a metric with two labels.
type PairSample struct {
	Labels [2]string // the labels' values
	Value  float64
}

// PairGauges writes a gauge metric with two labels.
func (p *Page) PairGauges(name, help string, labels [2]string, samples []PairSample) {
	p.writeHeader(name, "gauge", help)
	for _, s := range samples {
		p.writeLine(name+"{"+labelPair(labels[0], s.Labels[0])+","+labelPair(labels[1], s.Labels[1])+"}",
			"", "", s.Value)
	}
}

func labelPair(label, value string) string { return label + `="` + labelText.Replace(value) + `"` }

// Counter writes a counter metric.
func (p *Page) Counter(name, help string, value float64) {
	p.writeHeader(name, "counter", help)
	p.writeLine(name, "", "", value)
}

// Counters writes a counter metric with one sample per label value.
func (p *Page) Counters(name, help, label string, samples []Sample) {
	p.writeHeader(name, "counter", help)
	p.writeLines(name, label, samples)
}

// Escapers for help text and label values.
var (
	helpText  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	labelText = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

// writeHeader writes the HELP and TYPE lines of a metric.
func (p *Page) writeHeader(name, kind, help string) {
	p.buf.WriteString("# HELP " + name + " " + helpText.Replace(help) + "\n# TYPE " + name + " " + kind + "\n")
}

func (p *Page) writeLines(name, label string, samples []Sample) {
	for _, s := range samples {
		p.writeLine(name, label, s.Label, s.Value)
	}
}

// writeLine writes one sample. The label is omitted if it is empty.
func (p *Page) writeLine(name, label, of string, value float64) {
	p.buf.WriteString(name)
	if label != "" {
		p.buf.WriteString("{" + labelPair(label, of) + "}")
	}
	p.buf.WriteByte(' ')
	// Go formats +Inf and NaN as Prometheus expects
	p.buf.Write(strconv.AppendFloat(p.buf.AvailableBuffer(), value, 'g', -1, 64))
	p.buf.WriteByte('\n')
}
