package layout

import (
	"fmt"
	"testing"
)

// TestCharFrequency checks the score of each class of character. The GBK cases use the GB 18030
// tables.
func TestCharFrequency(t *testing.T) {
	byName := map[Encoding]*wideEncoding{}
	for i := range wide {
		byName[wide[i].encoding] = &wide[i]
	}
	for _, tt := range []struct {
		encoding Encoding
		char     string
		want     string
	}{
		{ShiftJIS, "\x83\x41", "1"},    // ア
		{ShiftJIS, "\x82\xA0", "1"},    // あ
		{ShiftJIS, "\xB1", "0"},        // ｱ, a byte that is also common in other encodings
		{ShiftJIS, "\x93\xFA", "1"},    // 日
		{ShiftJIS, "\x81\x40", "0.7"},  // ideographic space
		{ShiftJIS, "\x81\x41", "0.7"},  // 、
		{ShiftJIS, "\x82\x60", "0.7"},  // Ａ
		{ShiftJIS, "\xA1", "0"},        // ｡, the first half-width character
		{ShiftJIS, "\x81", "none"},     // truncated
		{EUCJP, "\xA5\xA2", "1"},       // ア
		{GBK, "\xA5\xA2", "0"},         // ア, which is not Chinese
		{GBK, "\xB5\xC4", "1"},         // 的
		{GBK, "\xB0\xA1", "0.5"},       // 啊, the first level 1 character
		{GBK, "\xD7\xF9", "0.5"},       // 座, the last level 1 character
		{GBK, "\xD8\xA1", "0"},         // 亍, just after level 1
		{GBK, "\xA7\xA1", "0"},         // А, before level 1
		{GBK, "\x81\x39\xA4\x33", "0"}, // 〠
		{GBK, "\x84\x31\x95\x33", "0"}, // byte order mark
		{GBK, "\xAA\xA1", "none"},      // private use
		{Big5, "\xA4\x40", "1"},        // 一
		{Big5, "\xA4\x41", "0.5"},      // 乙
		{EUCKR, "\xB0\xA1", "1"},       // 가
		{EUCKR, "\xC8\xFE", "0.5"},     // 힝
		{EUCKR, "\xC9\xA1", "none"},    // unassigned
	} {
		got := "none"
		if n, ok := byName[tt.encoding].charFrequency(xtextEncodings[tt.encoding].NewDecoder(), []byte(tt.char)); ok {
			got = fmt.Sprint(n)
		}
		if got != tt.want {
			t.Errorf("%x in %s: %s, not %s", tt.char, tt.encoding.Legacy(), got, tt.want)
		}
	}
	sjis := byName[ShiftJIS]
	for text, want := range map[string]string{
		"": "0", "only ASCII": "0", "\x93\xFA\x96\x7B": "1", "a\x93\xFAb\x81\x41": "0.85", "\x93\xFA\xB1": "0.5",
		"\x93\xFA\x96": "1", "\x80\x93\xFA": "0", "\x93\xFA\x80\x80": "0",
	} {
		if got := fmt.Sprint(sjis.textFrequency([]byte(text))); got != want {
			t.Errorf("%x: %s, not %s", text, got, want)
		}
	}
	for text, want := range map[string]int{"\x81": 2, "\x81/": 2, "\x810": 4, "\x819": 4, "\x81:": 2, "\x81\xA1": 2} {
		if got := gbCharLength([]byte(text)); got != want {
			t.Errorf("%x begins %d bytes, not %d", text, got, want)
		}
	}
	for text, want := range map[string]int{"\x8E\xA1": 2, "\x8F\xA1": 3, "\x90\xA1": 2} {
		if got := eucCharLength([]byte(text)); got != want {
			t.Errorf("%x begins %d bytes, not %d", text, got, want)
		}
	}
}

// TestLetterFrequency checks that letters that belong to a language raise the score, letters in
// implausible positions lower it, and symbols next to numbers are ignored.
func TestLetterFrequency(t *testing.T) {
	for _, tt := range []struct {
		encoding Encoding
		text     string
		want     float64
	}{
		{Windows1252, "plain", 1},
		{Windows1252, "K\xF6ln", 1},
		{Windows1252, "K\xF6ln\x94 \x80", 1},        // ” and €
		{Windows1252, "M\xF6ller\xA0x", 1},          // a no-break space after a word
		{Windows1252, "\x94\xF6de", 1},              // a quotation mark before ö
		{Windows1252, "caf\xE9\x94", (1 - 0.7) / 2}, // a quotation mark after é counts as part of the word
		{Windows1252, "K\xD6LN", 1},
		{Windows1252, "Kn\xD6ln", (1 - 0.7) / 1},        // a capital within a word
		{Windows1252, "K\xF6\xF6ln", (2 - 0.7) / 2},     // two adjacent non-ASCII letters
		{Windows1252, "5\xB0", 1},                       // no letter at all
		{Windows1252, "x\xB0y", 0},                      // a symbol within a word; the negative score is clamped
		{Windows1252, "\xFE \xFD \xF0 \xF6", 0.25},      // þ ý ð ö; real Icelandic text would also have accented vowels
		{Windows1252, "\xFE \xFD \xF0 \xE1", 1},         // similar letters, but with an accented vowel
		{CP850, "\x80a \x80a", 1},                       // Ç
		{CP850, "\x80a", 0},                             // a single letter is inconclusive
		{Windows1251, "id \xCC\xEE\xF1\xEA\xE2\xE0", 1}, // Москва
		{Windows1251, "x\xCC\xEE", (2 - 0.7) / 2},       // Мо after a Latin letter
		{Windows1251, "\xF4\xF4", 0.5},                  // ф is rare
		{Windows1251, "\xE4\xEC", 1},                    // д and м are common
		{Windows1251, "\xEF\xF3", (0.5 + 0.5 + 1) / 2},  // п and у, around the cutoff for common letters
	} {
		if got := letterFrequency([]byte(tt.text), tt.encoding); got < tt.want-1e-9 || got > tt.want+1e-9 {
			t.Errorf("%x in %s: %v, not %v", tt.text, tt.encoding.Legacy(), got, tt.want)
		}
	}
}

// TestCharactersOfText checks isText, isStray and HasPadding.
func TestCharactersOfText(t *testing.T) {
	for text, want := range map[string]bool{
		"a é\n\t": true, "soft\u00ADhyphen": true, "zero\u200Bwidth": true, "\x01": false, "\x7F": false,
		"\uFFFD": false, "": true,
	} {
		if got := isText([]byte(text)); got != want {
			t.Errorf("%q is text: %t", text, got)
		}
	}
	for r, want := range map[rune]bool{
		'a': false, 'ſ': false, 'ƀ': true, 'ɐ': true, 'Я': false, 'ω': false, '東': false, 'ー': false, 'ｱ': false,
		'Ａ': false, '！': false, '€': false, '٣': false, '𐌰': true, '\uFB01': true,
	} {
		if got := isStray(r); got != want {
			t.Errorf("%c is stray: %t", r, got)
		}
	}
	for text, want := range map[string]bool{
		"ab\x00\x00,c\n": true, "\"ab\x00\",c\n": true, "a,b\x00\n": true, "a,b\x00": true, "a\x00 ,b\n": true,
		"a\x00b,c\n": false, "\x00a,b\n": false, "a\x00,\x01\n": false, "a\x00,b\nc\x01": true,
	} {
		if got := HasPadding([]byte(text)); got != want {
			t.Errorf("%q has padding: %t", text, got)
		}
	}
}

// TestEncodingOfOddText checks inputs that are easily mistaken for another encoding.
func TestEncodingOfOddText(t *testing.T) {
	for _, tt := range []struct {
		text string
		more bool
		want Encoding
	}{
		{"", false, UTF8},
		{"K\xC3", false, Windows1252},
		{"\xC3", true, UTF8}, // truncated
		{"K\xE2\x82", true, UTF8},
		{"K\xF0\x9F\x98", true, UTF8},
		{"\xF6K", true, Windows1252},
		{"\x00\x00\x00\x00\x00\x00\x00\x00", false, UTF8}, // only zeros
		{"a\x00", false, UTF8},
		{"a\x00b\x00", false, UTF16LE},
		{"\x00a\x00b", false, UTF16BE},
		// This is ASCII padded with NULs, although each pair of bytes is also a Chinese character.
		{"ab\n\x00cd\n\x00", false, UTF8},
		{"P\x02\n\x00", false, UTF8},                           // not the letter ɐ
		{"\x1C\x048\x04@\x04 \x005\x00\n\x00", false, UTF16LE}, // Мир 5
		{"\x1C\x048\x04@\x04 \x005\x00", false, UTF8},          // one unterminated line is not enough evidence
		{"price\n5\xA0000 \x80\n", false, Windows1252},         // a no-break space
		{"a\x81", false, Unknown},                              // undefined in Windows-1252
	} {
		if got, mark := EncodingOf([]byte(tt.text), !tt.more); got != tt.want || mark != 0 {
			t.Errorf("%q: %d, not %d", tt.text, got, tt.want)
		}
	}
	// The decoder returns the text so far and holds back an incomplete final character.
	for _, tt := range []struct {
		encoding Encoding
		text     string
		last     bool
		want     string
		took     int
	}{
		{Windows1252, "K\xF6ln é \xC3", false, "Köln é ", 8}, {Windows1252, "K\xF6ln é \xC3", true, "Köln é Ã", 9},
		{Windows1252, "\x80\x9F\xA0\x81", true, "€Ÿ\u00A0\u0081", 4},
		{UTF16BE, "\x00a\x00", false, "a", 2}, {UTF16BE, "\x00a\x00", true, "a\uFFFD", 3},
		{GBK, "a\xB5\xC4\xB5", false, "a的", 3},
	} {
		if got, took := tt.encoding.decode(nil, []byte(tt.text), tt.last); string(got) != tt.want || took != tt.took {
			t.Errorf("%q of %d: %q, %d bytes, not %q, %d", tt.text, tt.encoding, got, took, tt.want, tt.took)
		}
	}
}
