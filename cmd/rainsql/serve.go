package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server"
)

// serveFlags holds the flags of `rainsql serve`.
type serveFlags struct {
	*commonFlags
	listen, tokenFile, memory string
}

// newServe returns the command that serves queries over local files.
func newServe(c *commonFlags) *cobra.Command {
	f := &serveFlags{commonFlags: c}
	cmd := &cobra.Command{
		Use: "serve", Short: "Let other programs query your local files", Args: noArgs,
		Long: `Serve HTTP, the PostgreSQL protocol, Arrow Flight SQL and the web console on a
single loopback port. Queries can read and write your files and run programs
with your permissions. The server also runs the jobs and materialized views
that you create through it, and resumes them when it restarts.

On Linux, only your own processes can connect by default. Other users need the
token in --token-file and cannot run programs. On other operating systems,
rainsql cannot identify the connecting user, so any local user can connect
unless you set --token-file, in which case every client needs the token.

  rainsql serve &
  curl localhost:7480/query --data-binary "FROM './logs.csv' LIMIT 10"
  psql -h localhost -p 7480 -c "SELECT * FROM './logs.csv' LIMIT 10"`,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.serve(cmd.Context()) },
	}
	fl := cmd.Flags()
	fl.StringVar(&f.listen, "listen", "127.0.0.1:7480", "loopback HOST:PORT to listen on")
	fl.StringVar(&f.tokenFile, "token-file", "",
		"file containing the token that other users need to connect; created if it does not exist")
	fl.StringVar(&f.memory, "memory", "",
		"memory limit for the process, such as 8GB (default 80% of machine or container memory)")
	return cmd
}

func (f *serveFlags) serve(ctx context.Context) (err error) {
	memory, err := parseMemoryFlag("memory", f.memory, engine.MachineMemory())
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", f.listen)
	if err != nil {
		return err
	}
	at, err := netip.ParseAddrPort(l.Addr().String())
	if err != nil || !at.Addr().Unmap().IsLoopback() {
		return errors.Join(usagef("--listen %s: a non-loopback address would expose your files to other machines; "+
			"for remote access with authentication, see 'rainsql server --help'", f.listen), l.Close())
	}
	cfg := server.LocalConfig{Store: f.storeConfig(), Memory: memory, Version: thisBuild().version}
	if f.tokenFile != "" {
		if cfg.Token, err = readOrCreateToken(f.tokenFile); err != nil {
			return errors.Join(fmt.Errorf("--token-file: %w", err), l.Close())
		}
	}
	cfg.Warn = func(text string) { fmt.Fprintln(f.std.err, "warning: "+text) }
	cfg.OnReady = func(admitsEveryone bool) {
		fmt.Fprintf(f.std.err, "rainsql is listening at http://%s/ (Ctrl-C to stop); "+
			"open it in a browser or send queries to /query\n", l.Addr())
		if admitsEveryone {
			fmt.Fprintln(f.std.err,
				"warning: any user on this machine can run queries as you; use --token-file FILE to prevent this")
		}
	}
	return server.ServeLocal(ctx, l, at, cfg)
}

// minTokenLength is the minimum length of a token. Tokens must be hard to guess, since failed
// attempts are not rate-limited.
const minTokenLength = 16

func readOrCreateToken(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return "", err
		}
		token, _ := identity.NewToken()
		_, err = fmt.Fprintln(file, token)
		return token, errors.Join(err, file.Close())
	}
	token := strings.TrimSpace(string(text))
	if err == nil && len(token) < minTokenLength {
		err = fmt.Errorf("the token in %s has fewer than %d characters; remove the file to have one generated",
			path, minTokenLength)
	}
	return token, err
}
