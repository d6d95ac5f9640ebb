package identity

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
)

const tokenPrefix = "rs1_"

// NewToken generates a secret of 256 random bits, and the hash that the cluster stores for it.
func NewToken() (secret string, hash [32]byte) {
	var bits [32]byte
	_, _ = rand.Read(bits[:]) // never fails
	secret = tokenPrefix + base64.RawURLEncoding.EncodeToString(bits[:])
	return secret, sha256.Sum256([]byte(secret))
}

// HashToken returns the hash that the cluster stores for a secret. The secret is random, so no salt
// is needed. The error does not include the input, because a mistyped token is nearly as sensitive
// as the real one.
func HashToken(secret string) ([32]byte, error) {
	text, ours := strings.CutPrefix(secret, tokenPrefix)
	bits, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if !ours || err != nil || len(bits) != 32 || strings.ContainsAny(text, "\r\n") { // base64 decoding ignores newlines
		return [32]byte{}, errors.New("invalid token: a token starts with " + tokenPrefix +
			" and is created by 'rainsql token add'")
	}
	return sha256.Sum256([]byte(secret)), nil
}
