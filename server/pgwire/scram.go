package pgwire

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/server/session"
)

// scramMechanism is the SASL mechanism that authenticates a client without sending its token (RFC
// 5802 and RFC 7677).
const scramMechanism = "SCRAM-SHA-256"

// checkByScram verifies that the client knows the token. It does not use a SCRAM library, which
// would initialize Unicode tables at every startup even though tokens are ASCII.
func (c *client) checkByScram(keys session.ScramKeys) error {
	c.send(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{scramMechanism}})
	first := &pgproto3.SASLInitialResponse{}
	if err := c.receiveLogin(first); err != nil {
		return err
	}
	if first.AuthMechanism != scramMechanism {
		return newError(protocolViolation, "", "client selected an invalid SASL authentication mechanism")
	}
	// The first message has the form n,,n=name,r=nonce. The prefix indicates whether the client
	// uses channel binding, which this server does not offer.
	binding, name, ok := cutSecondComma(string(first.Data))
	nonce := scramField(name, "r")
	if !ok || nonce == "" || !strings.HasPrefix(binding, "n,") && !strings.HasPrefix(binding, "y,") {
		return newError(protocolViolation, "", "malformed SCRAM message")
	}
	nonce += rand.Text()
	challenge := fmt.Sprintf("r=%s,s=%s,i=%d", nonce, base64.StdEncoding.EncodeToString(keys.Salt), keys.Iterations)
	c.send(&pgproto3.AuthenticationSASLContinue{Data: []byte(challenge)})
	last := &pgproto3.SASLResponse{}
	if err := c.receiveLogin(last); err != nil {
		return err
	}
	withoutProof, _, _ := strings.Cut(string(last.Data), ",p=")
	proof, err := base64.StdEncoding.DecodeString(scramField(string(last.Data), "p"))
	if err != nil || scramField(withoutProof, "r") != nonce ||
		scramField(withoutProof, "c") != base64.StdEncoding.EncodeToString([]byte(binding)) {
		return newError(protocolViolation, "", "malformed SCRAM message")
	}
	signed := name + "," + challenge + "," + withoutProof
	clientKey := sumHMAC(keys.StoredKey, signed)
	if len(proof) != len(clientKey) {
		return errWrongPassword
	}
	subtle.XORBytes(clientKey, clientKey, proof)
	if found := sha256.Sum256(clientKey); !hmac.Equal(found[:], keys.StoredKey) {
		return errWrongPassword
	}
	c.send(&pgproto3.AuthenticationSASLFinal{
		Data: []byte("v=" + base64.StdEncoding.EncodeToString(sumHMAC(keys.ServerKey, signed))),
	})
	return nil
}

const passwordHint = "use a token as the password and the token's name as the user; see rainsql token --help"

var errWrongPassword = newError(invalidPassword, passwordHint, "password authentication failed")

// cutSecondComma splits the client's first message after its second comma.
func cutSecondComma(text string) (before, after string, ok bool) {
	head, rest, ok := strings.Cut(text, ",")
	name, rest, found := strings.Cut(rest, ",")
	return head + "," + name + ",", rest, ok && found
}

// scramField returns the value of a field such as r=…, or "".
func scramField(message, name string) string {
	for field := range strings.SplitSeq(message, ",") {
		if value, ok := strings.CutPrefix(field, name+"="); ok {
			return value
		}
	}
	return ""
}

func sumHMAC(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// receiveLogin reads an authentication response from the client.
func (c *client) receiveLogin(to pgproto3.FrontendMessage) error {
	if err := c.flush(); err != nil {
		return err
	}
	kind, err := c.in.ReadByte()
	if err != nil {
		return err
	}
	body, err := c.receiveBody(maxPasswordBytes)
	if err != nil {
		return err
	}
	if kind != 'p' || to.Decode(body) != nil {
		return newError(protocolViolation, "", "expected an authentication response")
	}
	return nil
}
