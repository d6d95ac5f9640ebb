// Package manual provides the topics for `rainsql help TOPIC` and the prompt's \h command. Topics
// are generated from the pages in docs and from the engine's own tables of functions and settings,
// so there is no separate help text to keep in sync.
package manual

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/internal/suggest"
)

// Kind is the kind of a topic.
type Kind string

// The kinds of topics.
const (
	Page      Kind = "page"      // a whole document
	Verb      Kind = "verb"      // a step of a pipeline
	Statement Kind = "statement" // a statement other than a pipeline
	Feature   Kind = "feature"   // a feature of other systems, and its equivalent in rainsql
	Section   Kind = "section"   // a section of the language or file reference
	Recipe    Kind = "recipe"    // a query for a common task
	Error     Kind = "error"     // a family of errors
	Task      Kind = "task"      // a section about streams, clients, logs or servers
	Internals Kind = "internals" // a section about the implementation
	Setting   Kind = "setting"   // a setting for SET and --set
	Command   Kind = "command"   // a backslash command of the prompt
	Category  Kind = "category"  // a group of functions
	Function  Kind = "function"
	Term      Kind = "term" // a glossary entry
)

// kindOrder is the order in which topics are listed. Topics that share a name are concatenated in
// the same order.
var kindOrder = []Kind{
	Page, Verb, Statement, Feature, Recipe, Section, Task, Error, Internals, Setting, Command, Category, Function, Term,
}

// Topic is one help text.
type Topic struct {
	Name  string   // display name, such as FILTER, substring or memory_limit
	Title string   // one-line description
	Kind  Kind     // if several topics share the name, this is the kind of the first one
	Also  []string // other names that find the topic

	text   string
	page   string   // for a section, the name of its page
	former []string // names from earlier releases; any topic's current name takes precedence over these
}

// Markdown returns the text of the topic, which starts with a heading.
func (t Topic) Markdown() string { return t.text }

// NotFoundError reports that no topic matches a name.
type NotFoundError struct {
	Name string
	Near []string // similar topic names, closest first
	List string   // command that lists all topics; "help topics" if empty
}

func (e *NotFoundError) Error() string {
	list := "'" + cmp.Or(e.List, "help topics") + "' lists all topics"
	if len(e.Near) == 0 {
		return fmt.Sprintf("no help on %q; %s", e.Name, list)
	}
	return fmt.Sprintf("no help on %q: did you mean %s? %s", e.Name, strings.Join(e.Near, ", "), list)
}

type topicIndex struct {
	topics []Topic
	byName map[string][]int // indexes into topics, by normalized name
	names  []string         // sorted keys of byName
}

// openIndex builds the index on first use, to keep startup cheap.
var openIndex = sync.OnceValue(func() *topicIndex {
	b := &topicIndex{byName: map[string][]int{}}
	b.topics = append(b.topics, pageTopics()...)
	b.topics = append(b.topics, settings()...)
	b.topics = append(b.topics, functions()...)
	b.topics = append(b.topics, contentsTopic(b.topics))
	slices.SortStableFunc(b.topics, func(x, y Topic) int {
		return cmp.Compare(slices.Index(kindOrder, x.Kind), slices.Index(kindOrder, y.Kind))
	})
	for i, t := range b.topics {
		b.addNames(i, append([]string{t.Name}, t.Also...))
	}
	for name, at := range b.byName {
		b.byName[name] = b.preferSections(name, at)
	}
	for i, t := range b.topics {
		b.addNames(i, t.former)
	}
	for name := range b.byName {
		b.names = append(b.names, name)
	}
	slices.Sort(b.names)
	return b
})

// addNames appends a topic to the matches for each of the names.
func (b *topicIndex) addNames(topic int, names []string) {
	for _, name := range names {
		if key := normalizeName(name); !slices.Contains(b.byName[key], topic) {
			b.byName[key] = append(b.byName[key], topic)
		}
	}
}

// preferSections removes a page from the matches for a name if one of the page's sections also
// matches. However, a page always remains a match for its own name.
func (b *topicIndex) preferSections(name string, at []int) []int {
	return slices.DeleteFunc(slices.Clone(at), func(i int) bool {
		t := b.topics[i]
		return t.Kind == Page && name != t.Name && slices.ContainsFunc(at, func(j int) bool {
			return b.topics[j].page == t.Name
		})
	})
}

// Topics returns all topics, sorted by kind and then in the order of the
// manual. The caller owns the slice.
func Topics() []Topic { return slices.Clone(openIndex().topics) }

// Names returns all topic names and synonyms, lowercase and sorted, for
// completion. The caller owns the slice.
func Names() []string { return slices.Clone(openIndex().names) }

// Find returns the topic with the given name or synonym, ignoring case. If the name has several
// meanings (SET is both a verb and a statement), the result contains all of their texts. If no
// topic has the name, Find searches the text of the manual. The error is a *NotFoundError.
func Find(name string) (Topic, error) {
	b, key := openIndex(), normalizeName(name)
	at := b.byName[key]
	if len(at) == 0 {
		at = b.withSimilarName(key)
	}
	if len(at) == 0 {
		at = b.withUniquePrefix(key)
	}
	if len(at) == 0 {
		if t, ok := b.search(key); ok {
			return t, nil
		}
		return Topic{}, &NotFoundError{Name: strings.TrimSpace(name), Near: b.suggestNames(key)}
	}
	return b.combine(at), nil
}

// Lookup is like Find, but matches only exact names and synonyms. It never guesses or searches.
func Lookup(name string) (Topic, bool) {
	b := openIndex()
	at := b.byName[normalizeName(name)]
	if len(at) == 0 {
		return Topic{}, false
	}
	return b.combine(at), true
}

// combine returns the first of the given topics, with the texts of the others appended.
func (b *topicIndex) combine(at []int) Topic {
	t := b.topics[at[0]]
	for _, i := range at[1:] {
		t.text = strings.TrimRight(t.text, "\n") + "\n\n" + b.topics[i].text
	}
	return t
}

// withUniquePrefix checks whether exactly one name starts with the given words and, if so, returns
// that name's topics. The prefix must have more than one word.
func (b *topicIndex) withUniquePrefix(words string) (at []int) {
	if !strings.Contains(words, " ") {
		return nil
	}
	for _, name := range b.names {
		if !strings.HasPrefix(name, words) {
			continue
		}
		if at != nil && !slices.Equal(at, b.byName[name]) {
			return nil
		}
		at = b.byName[name]
	}
	return at
}

// normalizeName lowercases a name, collapses its whitespace, and removes surrounding quotes and a
// trailing () or semicolon.
func normalizeName(name string) string {
	name = strings.ToLower(strings.TrimSpace(name))
	if n := strings.Trim(name, "`'\";"); n != "" {
		name = n
	}
	name = strings.TrimSuffix(name, "()")
	return strings.Join(strings.Fields(name), " ")
}

const maxSuggestions = 4

// suggestNames returns names that the user may have meant: first the closest spelling, then names
// that contain the input as a whole word, then names that contain it as a substring.
func (b *topicIndex) suggestNames(word string) []string {
	var found []string
	add := func(name string) {
		if shown := b.displayName(name); len(found) < maxSuggestions && !slices.Contains(found, shown) {
			found = append(found, shown)
		}
	}
	if n := suggest.Nearest(word, b.names); n != "" {
		add(n)
	}
	if len(word) < 3 {
		return found
	}
	for _, whole := range []bool{true, false} {
		for _, name := range b.names {
			if whole && slices.Contains(strings.Fields(name), word) || !whole && strings.Contains(name, word) {
				add(name)
			}
		}
	}
	return found
}

// displayName returns a normalized name with the capitalization used in the manual.
func (b *topicIndex) displayName(name string) string {
	t := b.topics[b.byName[name][0]]
	for _, n := range append([]string{t.Name}, t.Also...) {
		if normalizeName(n) == name {
			return n
		}
	}
	return name
}
