package functions

import (
	"strings"
	"testing"
)

func TestEveryListedZoneExists(t *testing.T) {
	for name := range strings.Lines(zoneList) {
		if _, err := findZone(strings.ToUpper(strings.TrimSpace(name))); err != nil {
			t.Error(err)
		}
	}
}
