package formats_test

import (
	"testing"

	"github.com/rainsql/rainsql/connect/formats"
)

func TestEndingsOfJSON(t *testing.T) {
	for path, want := range map[string]string{
		"a.json": "json", "places.geojson": "json", "places.GEOJSON.gz": "json.gz", "page.har": "json",
		"a.ipynb":  "json",
		"a.ndjson": "jsonl", "a.jsonlines": "jsonl", "places.geojsonl.zst": "jsonl.zst",
	} {
		if got, ok := formats.DetectByName(path); !ok || got != want {
			t.Errorf("%s is %s, want %s", path, got, want)
		}
	}
}

func TestSniffJSON(t *testing.T) {
	for head, want := range map[string]string{
		"{\"a\":1}\n": "jsonl", "[{\"a\":1},\n": "json", "[\"name\",\"n\"]\n[\"Ulm\",1]\n": "jsonl",
		"[2026-01-01 10:00] started\n": "text", "[main] started\n": "text",
	} {
		if got, _ := formats.DetectByContent([]byte(head)); got != want {
			t.Errorf("%q is %s, want %s", head, got, want)
		}
	}
}
