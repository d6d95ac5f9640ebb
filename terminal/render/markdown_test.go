package render

import (
	"strings"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	east "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// TestMarkdownIsText checks that a Markdown parser reads escaped cells as plain text.
func TestMarkdownIsText(t *testing.T) {
	for _, s := range []string{
		"**b** _i_ ~~s~~ `c`", "![x](http://a.example/x.png)", "<b>x</b> <http://a.example>", "[x][y] [z]", "a|b",
		`\|a\`, "&copy; &#65; a & b",
		"sign_post_name", "_a_ a_ _b", "*", "# x", "1. y", "- z", "$x$", `\\*x*`, "a\u202eb", "é*è*",
	} {
		src := []byte("| h |\n| --- |\n| " + escapeMarkdown(replaceControlCharacters(s)) + " |\n")
		var got strings.Builder
		err := ast.Walk(goldmark.New(goldmark.WithExtensions(extension.Table, extension.Strikethrough)).Parser().
			Parse(text.NewReader(src)), func(n ast.Node, enter bool) (ast.WalkStatus, error) {
			if _, ok := n.(*east.TableHeader); ok {
				return ast.WalkSkipChildren, nil
			}
			switch n := n.(type) {
			case *ast.Document, *east.Table, *east.TableRow, *east.TableCell:
			case *ast.Text:
				if enter {
					got.Write(util.UnescapePunctuations(n.Value(src)))
				}
			default:
				t.Errorf("%q has a %s", s, n.Kind())
			}
			return ast.WalkContinue, nil
		})
		if want := replaceControlCharacters(s); err != nil || got.String() != want {
			t.Errorf("%q comes out as %q: %v", want, got.String(), err)
		}
	}
}

// TestScreen checks that control characters are replaced no matter where the input is split between
// writes.
func TestScreen(t *testing.T) {
	const in, want = "a\x1b[31mé\u202e\u0085\tb\r\n\xff", "a·[31mé··\tb·\n\ufffd"
	for cut := range len(in) {
		var got strings.Builder
		w := Screen(&got)
		for _, part := range []string{in[:cut], in[cut:]} {
			if n, err := w.Write([]byte(part)); err != nil || n != len(part) {
				t.Fatal(n, err)
			}
		}
		if got.String() != want {
			t.Errorf("cut at %d: %q", cut, got.String())
		}
	}
}
