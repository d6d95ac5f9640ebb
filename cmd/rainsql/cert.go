package main

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
)

// certFlags holds the flags of `rainsql cert`.
type certFlags struct {
	std      streams
	dir, out string
	hosts    []string
	role     string
	format   string
}

func newCert(std streams) *cobra.Command {
	f := &certFlags{std: std}
	cmd := &cobra.Command{
		Use: "cert", Short: "Create TLS certificates for nodes and clients",
		Long: `Create TLS certificates for a cluster. With certificates, all traffic is
encrypted, nodes and clients are authenticated, and each client is limited to
its role. Create the certificate authority (CA) once. Then create a
certificate directory for each machine and copy it to that machine:

  rainsql cert ca
  rainsql cert node n1
  rainsql cert client ann --role write

Do not distribute the CA directory; its key is needed only to issue more
certificates. Existing files are never overwritten. Certificates are valid for
one year, and 'rainsql cert show DIR' shows the expiration date.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usagef("unknown cert command %q; run 'rainsql cert --help' for a list", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	add := func(use, short string, args int, run func(args []string) error) *cobra.Command {
		sub := &cobra.Command{
			Use: use, Short: short, Args: argumentRange(args, args),
			RunE:              func(_ *cobra.Command, args []string) error { return run(args) },
			ValidArgsFunction: cobra.NoFileCompletions, // for this command, NAME is not a file in the store
		}
		cmd.AddCommand(sub)
		return sub
	}
	ca := add("ca", "Create the certificate authority (CA)", 0, f.ca)
	node := add("node NAME", "Create a node certificate", 1, f.node)
	node.Flags().StringSliceVar(&f.hosts, "host", nil,
		"additional host name or IP address to include in the certificate")
	client := add("client NAME", "Create a client certificate", 1, f.client)
	client.Flags().StringVar(&f.role, "role", "read", "role of the client: read, write or admin")
	for _, c := range []*cobra.Command{ca, node, client} {
		c.Flags().StringVar(&f.dir, "dir", "certs", "directory of the certificate authority")
	}
	for _, c := range []*cobra.Command{node, client} {
		c.Flags().StringVar(&f.out, "out", "", "output directory (default NAME in the CA directory)")
	}
	show := add("show DIR", "Show a certificate's name, role and expiration date", 1, f.show)
	show.Flags().StringVar(&f.format, "format", "", "output format, such as table, csv or json")
	show.ValidArgsFunction = func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	return cmd
}

// target returns the output directory for the certificate with the given name.
func (f *certFlags) target(name string) string {
	if f.out != "" {
		return f.out
	}
	return filepath.Join(f.dir, name)
}

func (f *certFlags) ca([]string) error {
	if err := identity.CreateCA(f.dir); err != nil {
		return err
	}
	fmt.Fprintf(f.std.err, "wrote %s; keep it safe. Next, run 'rainsql cert node NAME' for each machine\n", f.dir)
	return nil
}

func (f *certFlags) node(args []string) error {
	if err := identity.CheckName(args[0]); err != nil {
		return errkind.Usage.Wrap(err)
	}
	for _, h := range f.hosts {
		if err := identity.CheckHost(h); err != nil {
			return errkind.Usage.Wrap(err)
		}
	}
	to := f.target(args[0])
	if err := identity.IssueNode(f.dir, to, args[0], f.hosts); err != nil {
		return err
	}
	fmt.Fprintf(f.std.err, "wrote %s; copy it to the node and run: rainsql server --data DIR --certs CERT_DIR\n", to)
	return nil
}

func (f *certFlags) client(args []string) error {
	if err := identity.CheckName(args[0]); err != nil {
		return errkind.Usage.Wrap(err)
	}
	role, err := identity.ParseRole(f.role)
	if err != nil {
		return errkind.Usage.Wrap(err)
	}
	to := f.target(args[0])
	if err := identity.IssueClient(f.dir, to, args[0], role); err != nil {
		return err
	}
	fmt.Fprintf(f.std.err, "wrote %s; use it with --certs DIR or RAINSQL_CERTS\n", to)
	return nil
}

func (f *certFlags) show(args []string) error {
	b, err := identity.Load(args[0], time.Now())
	if err != nil {
		return err
	}
	t := listing.NewTextTable("name", "role")
	t.Column("valid_until", types.TIMESTAMP)
	t.Add(b.Peer().Name, b.Peer().Role, b.ExpiresAt())
	return f.std.printer().Table(t, f.format)
}
