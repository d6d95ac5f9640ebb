package external

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"strings"
)

// ReadSecrets reads a file of NAME=VALUE lines. The names are the environment variables used by
// each storage system's own tools, such as AWS_ACCESS_KEY_ID. The returned function looks up names
// in that file only, never in the process environment.
func ReadSecrets(file string) (getenv func(string) string, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	lines := bufio.NewScanner(bytes.NewReader(text))
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimPrefix(strings.TrimSpace(lines.Text()), "export ")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		if name = strings.TrimSpace(name); !ok || name == "" {
			// don't quote the line, which may contain a secret
			return nil, fmt.Errorf("%s:%d: expected NAME=VALUE", file, n)
		}
		value = strings.TrimSpace(value)
		if len(value) >= 2 && (value[0] == '"' || value[0] == '\'') && value[len(value)-1] == value[0] {
			value = value[1 : len(value)-1]
		}
		values[name] = value
	}
	return func(name string) string { return values[name] }, lines.Err()
}
