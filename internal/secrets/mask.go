// Package secrets redacts passwords and signatures from text that other users may see.
package secrets

import (
	"regexp"
	"strings"
	"sync"
)

// minTokenBytes is the minimum length of an access token. In a URL without a password, a user name
// of at least this length is assumed to be a token.
const minTokenBytes = 20

var (
	addressPattern = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`[a-zA-Z][a-zA-Z0-9+.-]*://[^\s'"]*`)
	})
	passwordPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^:/?#\[]*:(.*)@`) })
	hostAndPort     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^:/?#]*:\d+/[^/?@]*[/?]`) })
	passwordOption  = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(?:[?&]|\\u0026)[^=&]*(?:password|jaas)[^=&]*=[^&\\]*`)
	})
	// These patterns find passwords in URLs that contain quotes or spaces. addressPattern misses
	// such passwords because it stops at those characters.
	quotedPasswordPatterns = sync.OnceValue(func() []*regexp.Regexp {
		const user, database = `://[^\s:/?#'"\[]*:`, `(?i)(?:kafka|postgres|postgresql)`
		return []*regexp.Regexp{
			regexp.MustCompile(user + `([^\s/,|']+(?:'+[^\s/,|']+)*'*)@`),
			regexp.MustCompile(database + user + `([^\n/'"]+)@`),
			regexp.MustCompile(database + `://\S*?[?&]password=((?:[^&\s'"\\]|['"]+[^&\s'",;:)\]}\\])+)`),
		}
	})
	leadingPort  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d+[\s'",;:?#)]`) })
	secretOption = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)((?:[?&]|\\u0026)[^=&#]*(?:sig|token|key|secret|pass|pwd|auth|credential|code|session|jwt)[^=&#]*=)([^&#\\]*)`)
	})
)

// Mask replaces the passwords and signatures in all URLs in text with asterisks. Each secret keeps
// its length, so offsets in the text remain valid.
func Mask(text string) string {
	if !strings.Contains(text, "://") {
		return text
	}
	for _, pattern := range quotedPasswordPatterns() {
		for _, m := range pattern.FindAllStringSubmatchIndex(text, -1) {
			if password := text[m[2]:m[3]]; !leadingPort().MatchString(password) {
				text = text[:m[2]] + stars(password) + text[m[3]:]
			}
		}
	}
	return addressPattern().ReplaceAllStringFunc(text, maskAddress)
}

func maskAddress(address string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	if s := strings.ToLower(scheme); s == "kafka" || s == "postgres" || s == "postgresql" {
		return scheme + "://" + maskLogin(rest)
	}
	host, tail := rest, ""
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		host, tail = rest[:i], rest[i:]
	}
	if at := strings.LastIndexByte(host, '@'); at >= 0 {
		if colon := strings.IndexByte(host[:at], ':'); colon >= 0 {
			host = host[:colon+1] + stars(host[colon+1:at]) + host[at:]
		} else if at >= minTokenBytes {
			host = stars(host[:at]) + host[at:]
		}
	}
	tail = secretOption().ReplaceAllStringFunc(tail, func(option string) string {
		i := strings.IndexByte(option, '=') + 1
		return option[:i] + stars(option[i:])
	})
	return scheme + "://" + host + tail
}

// maskLogin masks a broker or database URL whose scheme has been removed. The only secret in such a
// URL is a password, which users often paste without percent-encoding it.
func maskLogin(rest string) string {
	if m := passwordPattern().FindStringSubmatchIndex(rest); m != nil && !hostAndPort().MatchString(rest) {
		rest = rest[:m[2]] + stars(rest[m[2]:m[3]]) + rest[m[3]:]
	}
	return passwordOption().ReplaceAllStringFunc(rest, func(option string) string {
		i := strings.IndexByte(option, '=') + 1
		return option[:i] + stars(option[i:])
	})
}

func stars(secret string) string { return strings.Repeat("*", len(secret)) }
