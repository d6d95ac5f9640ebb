package manual

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// stems splits text into lowercase words and removes their plural and -ing endings, so that
// "Late-events" matches "late event".
func stems(text string) []string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
	for i, word := range words {
		for _, suffix := range []string{"ies", "ing", "es", "s", "e", "y"} {
			if stem, ok := strings.CutSuffix(word, suffix); ok && len(stem) >= 3 && !strings.HasSuffix(word, "ss") {
				words[i] = stem
				break
			}
		}
	}
	return words
}

// withSimilarName returns the topics of the first name that differs from key only in punctuation,
// spacing or word endings.
func (b *topicIndex) withSimilarName(key string) []int {
	want := strings.Join(stems(key), "")
	for _, name := range b.names {
		if want != "" && strings.Join(stems(name), "") == want {
			return b.byName[name]
		}
	}
	return nil
}

// search returns the topic that best matches the words of query, with a note that lists the next
// best matches.
func (b *topicIndex) search(query string) (Topic, bool) {
	type match struct {
		topic Topic
		score float64
	}
	words := stems(query)
	var matches []match
	for _, t := range b.topics {
		if t.Kind == Page || t.Kind == Category {
			continue // skip pages and categories, whose contents also appear in smaller topics
		}
		if score := relevance(t, words); score > 0 {
			matches = append(matches, match{t, score})
		}
	}
	if len(matches) == 0 {
		return Topic{}, false
	}
	slices.SortStableFunc(matches, func(x, y match) int { return cmp.Compare(y.score, x.score) })
	best := matches[0].topic
	var others []string
	for _, m := range matches {
		name := codeMarkup(m.topic.Name)
		if m.topic.Name != best.Name && !slices.Contains(others, name) && len(others) < maxSuggestions {
			others = append(others, name)
		}
	}
	best.text += fmt.Sprintf("\nThis is the best match for \"%s\".", escapeMarkdown(query))
	if len(others) > 0 {
		best.text += " See also " + strings.Join(others, ", ") + "."
	}
	best.text += "\n"
	return best, true
}

// relevance scores a topic for a search. It returns 0 unless the topic contains every word. Matches
// in the topic's names and matches of the whole phrase count most, and long topics are penalized.
func relevance(t Topic, words []string) float64 {
	names := stems(t.Name + " " + strings.Join(slices.Concat(t.Also, t.former), " "))
	text := stems(t.text)
	score := 0.0
	for _, word := range words {
		inText := float64(countPhrase(text, []string{word}))
		switch {
		case slices.Contains(names, word):
			score += 2
		case inText == 0:
			return 0
		}
		score += inText / (inText + 0.5 + float64(len(text))/200) // the score saturates, as in BM25
	}
	if len(words) > 1 && countPhrase(text, words) > 0 {
		score += 2 * float64(len(words))
	}
	return score
}

func countPhrase(text, phrase []string) (n int) {
	for i := range len(text) - len(phrase) + 1 {
		if slices.Equal(text[i:i+len(phrase)], phrase) {
			n++
		}
	}
	return n
}
