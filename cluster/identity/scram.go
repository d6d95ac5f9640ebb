package identity

import (
	"bytes"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// ScramKeys let a server check a token that its client does not send, by SCRAM-SHA-256 (RFC 5802 and 7677). They do not tell the token.
type ScramKeys struct{ Salt, StoredKey, ServerKey []byte }

// ScramIterations is how often a token is hashed for its keys. Tokens are random, so more would only cost time.
const ScramIterations = 4096

const saltBytes = 16

// NewScramKeys makes the keys of a token.
func NewScramKeys(secret string) (ScramKeys, error) {
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	return scramKeys(secret, salt)
}

func scramKeys(secret string, salt []byte) (ScramKeys, error) {
	k := ScramKeys{Salt: salt}
	salted, err := pbkdf2.Key(sha256.New, secret, salt, ScramIterations, sha256.Size)
	if err != nil {
		return k, err
	}
	clientKey := sha256.Sum256(sumHMAC(salted, "Client Key"))
	k.StoredKey, k.ServerKey = clientKey[:], sumHMAC(salted, "Server Key")
	return k, nil
}

func sumHMAC(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// Encode returns the keys as a text that belongs to the token of a hash.
func (k ScramKeys) Encode(token [32]byte) string {
	return base64.RawStdEncoding.EncodeToString(bytes.Join([][]byte{token[:saltBytes], k.Salt, k.StoredKey, k.ServerKey}, nil))
}

// DecodeScramKeys reads what Encode wrote. ok is false for the keys of another token.
func DecodeScramKeys(text string, token [32]byte) (k ScramKeys, ok bool) {
	all, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil || len(all) != 2*saltBytes+2*sha256.Size || !bytes.Equal(all[:saltBytes], token[:saltBytes]) {
		return k, false
	}
	all = all[saltBytes:]
	return ScramKeys{Salt: all[:saltBytes], StoredKey: all[saltBytes : saltBytes+sha256.Size], ServerKey: all[saltBytes+sha256.Size:]}, true
}

const ticketPrefix = "rst1_"

// Ticket returns what a server sends in place of a token that it has checked without learning it. Only servers can make one: they share the secret of
// gossip. It holds as long as the token.
func (b *Bundle) Ticket(token [32]byte) string {
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(append(token[:], b.signTicket(token[:])...))
}

// ReadTicket returns the hash of the token that a ticket stands for.
func (b *Bundle) ReadTicket(text string) (token [32]byte, ok bool) {
	text, ok = strings.CutPrefix(text, ticketPrefix)
	all, err := base64.RawURLEncoding.DecodeString(text)
	if !ok || err != nil || len(all) != len(token)+sha256.Size || len(b.gossip) == 0 {
		return token, false
	}
	copy(token[:], all)
	return token, hmac.Equal(all[len(token):], b.signTicket(token[:]))
}

func (b *Bundle) signTicket(token []byte) []byte {
	return sumHMAC(sumHMAC(b.gossip, "rainsql login ticket"), string(token))
}

// SignOrigin returns the signature with which a server vouches for the network address of a client.
// Without certificates (a nil bundle) there is nothing to prove, and it is empty.
func (b *Bundle) SignOrigin(addr string) string {
	if b == nil {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(sumHMAC(sumHMAC(b.gossip, "rainsql request origin"), addr))
}

// VerifyOrigin reports whether a server of the cluster made the signature for the address.
func (b *Bundle) VerifyOrigin(addr, signature string) bool {
	return hmac.Equal([]byte(signature), []byte(b.SignOrigin(addr)))
}
