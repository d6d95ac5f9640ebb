package prompt

import (
	"strings"
	"unicode"

	"github.com/rainsql/rainsql/parser/lex"
)

// IsComplete reports whether text is ready to run: it is empty, a comment, a command, or statements
// that end with a semicolon. As in psql, a command on the last line completes the input even if a
// statement is unfinished.
func IsComplete(text string) bool {
	if _, last := split(text); last != "" {
		return true
	}
	return isWhole(text)
}

// split separates a command on the last line from the text before it.
func split(text string) (before, last string) {
	text = strings.TrimRight(text, "\n")
	at := strings.LastIndexByte(text, '\n') + 1
	if word, _, ok := command(text[at:]); ok && !isInsideText(text[:at]) && (word[0] != '.' || isWhole(text[:at])) {
		return text[:at], text[at:] // within a statement, a leading dot is a field access
	}
	return text, ""
}

// isInsideText reports whether text ends inside a string or comment.
func isInsideText(text string) bool {
	_, errs := lex.Tokens("", text)
	return len(errs) > 0 && errs[len(errs)-1].End.Offset >= len(strings.TrimRightFunc(text, unicode.IsSpace))
}

// isWhole reports whether text is empty or ends with a terminated statement.
func isWhole(text string) bool {
	if isInsideText(text) {
		return false
	}
	last := ""
	toks, _ := lex.Tokens("", text)
	for _, t := range toks {
		if t.Type != lex.Comment && t.Type != lex.EOF {
			last = t.Value
		}
	}
	return last == ";" || last == "" // text with only comments is complete
}

// words maps bare words that are accepted as commands to their backslash forms.
var words = map[string]string{"exit": `\q`, "quit": `\q`, "help": `\?`}

// command splits text into a command and its argument. ok is false if text is not a command.
func command(text string) (word, argument string, ok bool) {
	text = strings.TrimSpace(text)
	if strings.ContainsRune(text, '\n') {
		return "", "", false
	}
	word = text
	if i := strings.IndexFunc(text, unicode.IsSpace); i >= 0 {
		word, argument = text[:i], strings.TrimSpace(text[i:])
	}
	if len(word) > 1 && word[0] == '.' && word[1] >= 'a' && word[1] <= 'z' {
		return word, argument, true // a dot command from another SQL shell, which is never a statement
	}
	if strings.HasPrefix(word, `\`) {
		if word != `\!` { // users often add a trailing semicolon, which is significant only for \!
			word, argument = strings.TrimSuffix(word, ";"), strings.TrimSpace(strings.TrimSuffix(argument, ";"))
		}
		return word, argument, true
	}
	bare := strings.ToLower(strings.TrimSuffix(word, ";"))
	w, ok := words[bare]
	if !ok {
		return "", "", false
	}
	argument = strings.TrimSuffix(argument, ";")
	switch {
	case argument == "":
		return w, "", true
	case bare == "help":
		return `\h`, argument, true
	}
	return "", "", false
}

// An input is one command, or a run of statements, in a script.
type input struct {
	text string
	line int // 0-based line on which it starts
}

// inputs splits a script into inputs. Each command line is one input, and consecutive statements
// are grouped into one input.
func inputs(script string) []input {
	var out []input
	var open input
	flush := func() {
		if strings.TrimSpace(open.text) != "" {
			out = append(out, open)
		}
		open.text = ""
	}
	for i, line := range strings.SplitAfter(script, "\n") {
		if _, _, ok := command(line); ok && isWhole(open.text) {
			flush()
			out = append(out, input{strings.TrimSpace(line), i})
			continue
		}
		if open.text == "" {
			open.line = i
		}
		open.text += line
	}
	flush()
	return out
}
