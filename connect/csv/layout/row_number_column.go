package layout

import "strconv"

// indexColumns returns the number of leading unnamed columns that hold row numbers or row names, as
// pandas and R write them. The head argument is the candidate header row, which must name all the
// other columns. The result is 0 if that row could be a data row.
func indexColumns(head numberedRow, rows []numberedRow) int {
	n := 0
	for n < len(head.fields) && len(head.fields[n]) == 0 {
		n++
	}
	if n == 0 || len(rows) == 0 || !distinct(head.fields[n:]) {
		return 0
	}
	seen := map[string]bool{}
	for _, r := range rows {
		key := ""
		for _, f := range r.fields[:min(n, len(r.fields))] {
			if len(f) == 0 {
				return 0
			}
			key += string(f) + "\x00"
		}
		if seen[key] {
			return 0
		}
		seen[key] = true
	}
	return n
}

// hasRowNumbers reports whether the first column numbers the rows, starting from 0 or 1.
func hasRowNumbers(rows []numberedRow) bool {
	first, err := strconv.Atoi(string(rows[0].fields[0]))
	if err != nil || first > 1 || first < 0 {
		return false
	}
	for i, r := range rows {
		if string(r.fields[0]) != strconv.Itoa(first+i) {
			return false
		}
	}
	return true
}
