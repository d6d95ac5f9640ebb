package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
)

// AddToken creates a token and prints its secret.
func (a *Admin) AddToken(ctx context.Context, name, role string) error {
	if _, err := identity.ParseRole(role); err != nil {
		return errkind.Usage.Wrap(err)
	}
	secret, hash := identity.NewToken()
	if err := Propose(ctx, a.Client,
		state.Entry{Kind: state.TokenAdd, Name: name, Value: role, Hash: hash}); err != nil {
		return err
	}
	keys, err := identity.NewScramKeys(secret)
	if e, ok := state.LoginKeys(name, keys.Encode(hash)); ok && err == nil {
		err = Propose(ctx, a.Client, e)
	}
	if err != nil { // the token is still valid without its SCRAM keys
		a.Out.Noticef("cannot set up SCRAM authentication, so PostgreSQL clients will send this token as a plain "+
			"password over TLS: %v", err)
	}
	_, err = fmt.Fprintln(a.Out, secret)
	return err
}

// Tokens lists the tokens without their secrets.
func (a *Admin) Tokens(ctx context.Context) error {
	resp, err := a.Client.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Tokens{Tokens: &api.Nothing{}}})
	if err != nil {
		return err
	}
	t := listing.NewTextTable("name", "role")
	t.Column("made", types.TIMESTAMP)
	for _, k := range resp.GetTokens() {
		t.Add(k.GetName(), k.GetRole(), time.UnixMicro(k.GetMadeMicros()))
	}
	return a.show(t, nil)
}

// RemoveToken revokes a token.
func (a *Admin) RemoveToken(ctx context.Context, name string) error {
	if err := Propose(ctx, a.Client, state.Entry{Kind: state.TokenRemove, Name: name}); err != nil {
		return err
	}
	if e, ok := state.LoginKeys(name, ""); ok {
		return Propose(ctx, a.Client, e)
	}
	return nil
}
