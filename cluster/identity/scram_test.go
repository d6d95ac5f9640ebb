package identity

import (
	"encoding/base64"
	"testing"
)

// TestScramKeys checks the keys against the example in RFC 7677, section 3. The stored key verifies
// the client's proof, and the server key signs the final message.
func TestScramKeys(t *testing.T) {
	salt, err := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	if err != nil {
		t.Fatal(err)
	}
	keys, err := scramKeys("pencil", salt)
	if err != nil {
		t.Fatal(err)
	}
	const signed = "n=user,r=rOprNGfwEbeRWgbNEkqO,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	if got := base64.StdEncoding.EncodeToString(sumHMAC(keys.ServerKey,
		signed)); got != "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=" {
		t.Error(got)
	}
	token := [32]byte{1, 2}
	if back, ok := DecodeScramKeys(keys.Encode(token), token); !ok ||
		string(back.StoredKey) != string(keys.StoredKey) || string(back.ServerKey) != string(keys.ServerKey) ||
		string(back.Salt) != string(salt) {
		t.Errorf("%v, %v", back, ok)
	}
	if _, ok := DecodeScramKeys(keys.Encode(token), [32]byte{1, 3}); ok {
		t.Error("the keys of another token")
	}
}

func TestTicket(t *testing.T) {
	b, other := &Bundle{gossip: []byte("secret")}, &Bundle{gossip: []byte("another")}
	token := [32]byte{5}
	text := b.Ticket(token)
	if got, ok := b.ReadTicket(text); !ok || got != token {
		t.Errorf("%v, %v", got, ok)
	}
	if _, ok := other.ReadTicket(text); ok {
		t.Error("a ticket of another cluster")
	}
	for _, text := range []string{"", "rst1_", "rst1_AAAA", text[:len(text)-1], text[5:], text[:10] + "B" + text[11:]} {
		if _, ok := b.ReadTicket(text); ok {
			t.Errorf("%q is a ticket", text)
		}
	}
	if _, ok := (&Bundle{}).ReadTicket((&Bundle{}).Ticket(token)); ok {
		t.Error("a ticket without a secret")
	}
}
