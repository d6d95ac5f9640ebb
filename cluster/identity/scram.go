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

// ScramKeys let a server verify a token with SCRAM-SHA-256 (RFC 5802 and 7677) without the client
// having to send the token. The token cannot be recovered from the keys.
type ScramKeys struct{ Salt, StoredKey, ServerKey []byte }

// ScramIterations is the PBKDF2 iteration count. Tokens are random, so more iterations would only
// cost time.
const ScramIterations = 4096

const saltBytes = 16

// NewScramKeys derives the SCRAM keys for a token.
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

// Encode returns the keys as a string. The string is tied to the token that has the given hash.
func (k ScramKeys) Encode(token [32]byte) string {
	return base64.RawStdEncoding.EncodeToString(bytes.Join([][]byte{token[:saltBytes], k.Salt, k.StoredKey,
		k.ServerKey}, nil))
}

// DecodeScramKeys parses the output of Encode. The ok result is false if the keys belong to another
// token.
func DecodeScramKeys(text string, token [32]byte) (k ScramKeys, ok bool) {
	all, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil || len(all) != 2*saltBytes+2*sha256.Size || !bytes.Equal(all[:saltBytes], token[:saltBytes]) {
		return k, false
	}
	all = all[saltBytes:]
	return ScramKeys{
		Salt: all[:saltBytes], StoredKey: all[saltBytes : saltBytes+sha256.Size],
		ServerKey: all[saltBytes+sha256.Size:],
	}, true
}

const ticketPrefix = "rst1_"

// Ticket returns a credential that is used instead of a token. A server sends a ticket when it has
// verified a client's token without ever receiving the token itself. Only servers can create
// tickets, because tickets are signed with the gossip key. A ticket is valid for as long as its
// token is.
func (b *Bundle) Ticket(token [32]byte) string {
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(append(token[:], b.signTicket(token[:])...))
}

// ReadTicket verifies a ticket and returns the hash of its token.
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

// SignOrigin returns a signature with which a server vouches for a client's network address. It
// returns "" for a nil bundle, because a cluster without certificates has no authentication.
func (b *Bundle) SignOrigin(addr string) string {
	if b == nil {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(sumHMAC(sumHMAC(b.gossip, "rainsql request origin"), addr))
}

// VerifyOrigin reports whether the signature was created for the given address by a server of the
// cluster.
func (b *Bundle) VerifyOrigin(addr, signature string) bool {
	return hmac.Equal([]byte(signature), []byte(b.SignOrigin(addr)))
}
