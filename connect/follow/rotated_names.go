package follow

import (
	"cmp"
	"path/filepath"
	"strings"
)

// minDateDigits is the minimum number of digits for a number in a file name to count as a date. For
// example, app-20261231.log is a rotated file, but worker-12.log is a separate log.
const minDateDigits = 8

// splitRotatedName splits the name of a rotated file into its original name and its rotation
// number. It recognizes app.log.1, app.log-20261231, app.log.old and app-2026-12-31T10-00-00.log,
// each optionally followed by .gz or .zst. For any other name, the number is "".
func splitRotatedName(path string) (stem, number string) {
	path = strings.TrimSuffix(path, compressionExt(path))
	if stem, ok := strings.CutSuffix(path, ".old"); ok {
		return stem, "1"
	}
	if stem, number = splitNumber(path); number != "" {
		return stem, number
	}
	ext := filepath.Ext(path)
	if stem, number = splitNumber(strings.TrimSuffix(path, ext)); digits(number) >= minDateDigits {
		return stem + ext, number
	}
	return path, ""
}

// UnrotatedName returns the name that a file had before rotation, or the given path itself if it
// does not look like a rotated name.
func UnrotatedName(path string) string {
	live, _ := splitRotatedName(path)
	return live
}

// compressionExt returns the extension of a path if the extension indicates compression. Otherwise
// it returns "".
func compressionExt(path string) string {
	if ext := filepath.Ext(path); ext == ".gz" || ext == ".zst" {
		return ext
	}
	return ""
}

// splitNumber splits a trailing number or date from a name, dropping the separator.
func splitNumber(s string) (stem, number string) {
	i := len(strings.TrimRight(s, "0123456789.-_:+TZ"))
	for ; i < len(s)-1; i++ {
		if strings.IndexByte(".-_", s[i]) >= 0 && isDigit(s[i+1]) && i > 0 && s[i-1] != '/' {
			return s[:i], s[i+1:]
		}
	}
	return s, ""
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func digits(s string) (n int) {
	for i := range len(s) {
		if isDigit(s[i]) {
			n++
		}
	}
	return n
}

// ByAge orders paths by name, and files in the same rotation set from oldest to newest:
// app.log-20261230, app.log-20261231, app.log.2, app.log.1, app.log.
func ByAge(a, b string) int {
	stemA, numberA := splitRotatedName(a)
	stemB, numberB := splitRotatedName(b)
	if stemA != stemB {
		return cmp.Compare(stemA, stemB)
	}
	return cmp.Or(cmp.Compare(rotationRank(numberA), rotationRank(numberB)), newestLast(numberA, numberB))
}

// rotationRank orders dated files first, then numbered files, then the active file.
func rotationRank(number string) int {
	switch {
	case number == "":
		return 2
	case digits(number) < minDateDigits:
		return 1
	}
	return 0
}

func newestLast(a, b string) int {
	if digits(a) >= minDateDigits {
		return cmp.Compare(a, b)
	}
	return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(b, a))
}
