package main

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/terminal/render"
)

// newCompletion returns the command that prints shell completion scripts.
func newCompletion(std streams) *cobra.Command {
	shells := map[string]func(root *cobra.Command, out io.Writer) error{
		"bash": func(root *cobra.Command, out io.Writer) error {
			if _, err := out.Write([]byte(bashFallbacks)); err != nil {
				return err
			}
			return root.GenBashCompletionV2(out, true)
		},
		"zsh":  func(root *cobra.Command, out io.Writer) error { return root.GenZshCompletion(out) },
		"fish": func(root *cobra.Command, out io.Writer) error { return root.GenFishCompletion(out, true) },
		"powershell": func(root *cobra.Command, out io.Writer) error {
			return root.GenPowerShellCompletionWithDesc(out)
		},
	}
	return &cobra.Command{
		Use:   "completion bash|zsh|fish",
		Short: "Print the completion script for a shell",
		Long: `Print a script that lets a shell complete rainsql commands, flags and file
names. 'make install' and the packages install it for you. To try it in the
current shell, run:

  source <(rainsql completion bash)   in bash
  source <(rainsql completion zsh)    in zsh, after compinit
  rainsql completion fish | source    in fish`,
		ValidArgs: []cobra.Completion{"bash", "zsh", "fish"},
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || shells[args[0]] == nil {
				return usagef("completion requires a shell name: bash, zsh or fish")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return shells[args[0]](cmd.Root(), std.printer())
		},
	}
}

// bashFallbacks defines the bash-completion functions that cobra's script needs, in case the
// bash-completion package is not installed. These functions split words as bash does, except that
// they do not split at : and =.
const bashFallbacks = `if ! declare -F _get_comp_words_by_ref >/dev/null; then
_get_comp_words_by_ref() {
    local i joined=("${COMP_WORDS[0]}") at=0 glue=
    for ((i = 1; i < ${#COMP_WORDS[@]}; i++)); do
        if [[ ${COMP_WORDS[i]} == [:=]* || -n $glue ]] && ((${#joined[@]} > 1)); then
            joined[${#joined[@]}-1]+=${COMP_WORDS[i]}
        else
            joined+=("${COMP_WORDS[i]}")
        fi
        glue=
        [[ ${COMP_WORDS[i]} == *[:=] ]] && glue=1
        ((i == COMP_CWORD)) && at=$((${#joined[@]} - 1))
    done
    words=("${joined[@]}") cword=$at cur=${joined[at]} prev=${joined[at - 1]}
}
fi
if ! declare -F __ltrim_colon_completions >/dev/null; then
__ltrim_colon_completions() {
    local i head=${1%"${1##*:}"}
    [[ $1 == *:* && $COMP_WORDBREAKS == *:* ]] || return 0
    for i in "${!COMPREPLY[@]}"; do COMPREPLY[i]=${COMPREPLY[i]#"$head"}; done
}
fi
`

// registerCompletions registers completions for the flags and arguments of root and its
// subcommands. It looks up flags by name, so all commands must already exist. Registering
// completions takes longer than creating the commands, so this function is called only for
// completion requests.
func registerCompletions(root *cobra.Command, c *commonFlags) {
	flags := map[string]cobra.CompletionFunc{
		"format":   cobra.FixedCompletions(render.Names(), cobra.ShellCompDirectiveNoFileComp),
		"progress": cobra.FixedCompletions([]cobra.Completion{"auto", "on", "off"}, cobra.ShellCompDirectiveNoFileComp),
		"set":      completeSetting,
		"param":    cobra.NoFileCompletions,
		"command":  cobra.NoFileCompletions,
		"rows":     cobra.NoFileCompletions,
		"seed":     cobra.NoFileCompletions,
		"connect":  cobra.NoFileCompletions,
		"token":    cobra.NoFileCompletions,
		"wait":     cobra.NoFileCompletions,
		"from":     cobra.NoFileCompletions,
		"data": func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveFilterDirs
		},
	}
	explain := map[string]cobra.CompletionFunc{
		"format": cobra.FixedCompletions([]cobra.Completion{"text", "json", "dot"}, cobra.ShellCompDirectiveNoFileComp),
	}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for name, complete := range flags {
			if cmd.Name() == "explain" && explain[name] != nil {
				complete = explain[name]
			}
			if cmd.LocalFlags().Lookup(name) != nil {
				if err := cmd.RegisterFlagCompletionFunc(name, complete); err != nil {
					panic(err) // bug: the flag was registered twice
				}
			}
		}
		if cmd.ValidArgsFunction == nil && cmd.ValidArgs == nil {
			cmd.ValidArgsFunction = argumentCompletion(cmd, c)
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(root)
}

// argumentCompletion returns a completion function based on the usage line of cmd. A NAME argument
// is completed from the file store, while LOCAL and FILE arguments are left to the shell.
func argumentCompletion(cmd *cobra.Command, c *commonFlags) cobra.CompletionFunc {
	words := strings.Fields(cmd.Use)[1:]
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(words) == 0 || strings.Contains(cmd.Use, "-f FILE") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		at := words[min(len(args), len(words)-1)]
		if len(args) >= len(words) && !strings.HasSuffix(at, "…") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		switch strings.Trim(at, "[]…") {
		case "NAME", "PATTERN", "FROM", "TO":
			return c.names(cmd, word), cobra.ShellCompDirectiveNoFileComp
		case "NODE", "NODE=LOCAL":
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
}

// completeSetting completes the key= part of a --set argument.
func completeSetting(_ *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var list []cobra.Completion
	for _, s := range setting.All() {
		if key := s.Name + "="; strings.HasPrefix(key, word) {
			list = append(list, cobra.CompletionWithDesc(key, s.Description))
		}
	}
	return list, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
}
