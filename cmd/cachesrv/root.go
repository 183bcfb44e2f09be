// The command line of cachesrv itself: the root command starts a server, the sub-commands serve whoever runs it.

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/cmd/cachesrv/bench"
	"github.com/cachesrv/cachesrv/config"
)

// exitStatus is an error that carries the status to end with; the empty text prints nothing.
type exitStatus struct {
	status int
	text   string
}

func (e *exitStatus) Error() string { return e.text }

func runAsCachesrv(args []string) int {
	root := rootCommand()
	args = config.JoinSwitches(args)
	root.SetArgs(args)
	err := valueMissing(root, args)
	if err == nil {
		err = root.Execute()
	}
	var end *exitStatus
	switch {
	case err == nil:
		return 0
	case brokenOutput(err):
		return 1
	case errors.As(err, &end):
		if end.text != "" {
			fmt.Fprintln(os.Stderr, "cachesrv:", end.text)
		}
		return end.status
	}
	fmt.Fprintln(os.Stderr, "cachesrv:", explained(err))
	return 1
}

// brokenOutput tells whether a command's reader has seen enough, as head does. That is not worth a word.
func brokenOutput(err error) bool {
	var at *fs.PathError
	return errors.Is(err, syscall.EPIPE) && errors.As(err, &at) && at.Path == os.Stdout.Name()
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "cachesrv",
		Short: "A cache server compatible with Redis and Memcached",
		Long: `cachesrv is a cache server compatible with Redis and Memcached.

Without a subcommand it starts the server. Every setting can be given as a flag, as an environment variable
(CACHESRV_ followed by the name in uppercase) or in a file (YAML, TOML, or redis.conf syntax). Flags override the
environment, which overrides the file, which overrides the defaults.

When invoked through a link named redis-server or memcached, or with such a name as its first argument, it accepts
that server's command-line arguments.`,
		Example: `  cachesrv --engine=redis --maxmemory=1gb --maxmemory-policy=allkeys-lru
  cachesrv --engine=memcached --maxmemory=256mb --port=11211
  cachesrv memcached -m 256 -p 11211
  cachesrv --config=cachesrv.yaml
  CACHESRV_PORT=7000 cachesrv
  cachesrv config show --config=cachesrv.yaml`,
		Args:              noArguments,
		SilenceUsage:      true,
		SilenceErrors:     true,
		CompletionOptions: cobra.CompletionOptions{HiddenDefaultCmd: false},
		RunE: func(c *cobra.Command, _ []string) error {
			return startServer(&launch{plan: planOf(c), style: plainStyle{}})
		},
	}
	addSettings(root)
	root.SuggestionsMinimumDistance = 2
	root.SetFlagErrorFunc(flagError)
	cobra.AddTemplateFunc("flagHelp", flagHelp)
	cobra.AddTemplateFunc("helpText", helpText)
	root.SetHelpTemplate(strings.Replace(root.HelpTemplate(), "trimTrailingWhitespaces", "helpText", 1))
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".LocalFlags.FlagUsages ", "flagHelp . "))
	root.Version = versionText()
	root.SetVersionTemplate("{{.Version}}\n")
	root.AddCommand(
		configCommand(),
		checkCommand(),
		versionCommand(),
		keysCommand(),
		estimateCommand(),
		arbiterCommand(),
		leaveCommand(),
		clusterCommand(),
		copyCommand(),
		serviceCommand(),
		gatewayCommand(),
		awsCommand(),
		restoreCommand(),
		backupCommand(),
		pingCommand(),
		probeCommand(),
		manCommand(),
		bench.Command(),
	)
	return root
}

// noArguments refuses stray words: they are mostly misspelt sub-commands, flags without their dashes, or what other servers are started with.
func noArguments(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	word := args[0]
	text := fmt.Sprintf("unknown command %q", word)
	if !c.HasSubCommands() {
		text = fmt.Sprintf("unexpected argument %q", word)
	}
	switch near := c.SuggestionsFor(word); {
	case config.Lookalike(word) != "":
		text += fmt.Sprintf("; it contains %s. Flags begin with two hyphens", config.Lookalike(word))
	case len(near) > 0:
		text += fmt.Sprintf("; did you mean %s?", near[0])
	case c.HasParent():
	case word == "redis" || word == "memcached":
		text += fmt.Sprintf("; to start that server: cachesrv --engine=%s", word)
	case isFile(word):
		text += fmt.Sprintf("; to start with this configuration: cachesrv --config=%s", word)
	default:
		text += "; start the server with flags only, as in cachesrv --engine=redis --port=7000"
	}
	return fmt.Errorf("%s (see %s --help)", text, c.CommandPath())
}

// valueMissing refuses a flag whose value was forgotten, so that the next flag would be taken for it: --requirepass --port=7000 must not make a password.
func valueMissing(root *cobra.Command, args []string) error {
	c, args, err := root.Find(args)
	if err != nil {
		return err
	}
	if c.DisableFlagParsing {
		return nil
	}
	flag := func(word string) *pflag.Flag {
		name, long := strings.CutPrefix(word, "--")
		if !long {
			return nil
		}
		return c.Flags().Lookup(name)
	}
	for i := 1; i < len(args); i++ {
		f := flag(args[i-1])
		switch next, _, _ := strings.Cut(args[i], "="); {
		case args[i-1] == "--":
			return nil
		case f != nil && f.NoOptDefVal == "" && flag(next) != nil:
			return fmt.Errorf("--%s has no value: it is followed by the flag %s (to pass that as the value, write --%s=%s)", f.Name, next, f.Name, next)
		}
	}
	return nil
}

// oneFile is the arguments of a command that is about one file.
func oneFile(command string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return fmt.Errorf("%s takes the name of one file, not %d", command, len(args))
		}
		return nil
	}
}

func isFile(path string) bool {
	about, err := os.Stat(path)
	return err == nil && about.Mode().IsRegular()
}

// flagError says what would have been right: the flag that is nearest to one that does not exist, the long name of one of
// memcached's letters.
func flagError(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	switch {
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() != "":
		letter := unknown.GetSpecifiedName()
		if name := config.ByLetter(letter); name != "" {
			return fmt.Errorf("unknown flag -%s; memcached's -%s is --%s here, or works unchanged through a link named memcached", letter, letter, name)
		}
		return fmt.Errorf("unknown flag -%s; flags use two hyphens and their full name (see %s --help)", letter, c.CommandPath())
	case errors.As(err, &unknown):
		name := unknown.GetSpecifiedName()
		if near := nearestFlag(c, name); near != "" {
			return fmt.Errorf("unknown flag --%s; did you mean --%s?", name, near)
		}
		switch r := config.Find(name); {
		case r == nil:
		case r.Directive:
			return fmt.Errorf("--%s is a redis.conf directive, not a flag; put it in a file and pass that with --config", name)
		default:
			return fmt.Errorf("--%s is a server setting, not a flag of %s (see %s --help)", name, c.CommandPath(), c.CommandPath())
		}
	case config.Hint(err) != "":
		return err
	}
	return fmt.Errorf("%w (see %s --help)", err, c.CommandPath())
}

// otherWords are flags of neighbouring commands that are easily taken for each other.
var otherWords = map[string][]string{
	"dir": {"out", "target"}, "out": {"dir", "target"}, "output": {"out"}, "backup-target": {"target"}, "logfile": {"log"},
	"host": {"addr", "bind"}, "port": {"addr"}, "listen": {"bind"}, "password": {"requirepass"}, "memory": {"maxmemory"}, "tls": {"tls-port"},
}

// nearestFlag gives the flag of a command that was meant by one that it does not have, "" if none is close.
func nearestFlag(c *cobra.Command, name string) string {
	for _, other := range otherWords[name] {
		if c.Flags().Lookup(other) != nil {
			return other
		}
	}
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	return config.NearestOf(name, names)
}

// explained is an error's text, and what would have been right where redis's words do not say it.
func explained(err error) string {
	if hint := config.Hint(err); hint != "" {
		return err.Error() + "; " + hint
	}
	return err.Error()
}

// addSettings defines the flags that all commands about a start share.
func addSettings(c *cobra.Command) {
	flags := c.Flags()
	flags.String("config", "", "configuration file: .yaml, .toml, anything else is redis.conf syntax")
	for _, r := range config.Rows() {
		if !r.Directive {
			addSetting(c, r)
		}
	}
}

// addSetting defines the flag of one setting.
func addSetting(c *cobra.Command, r *config.Row) {
	config.AddFlag(c.Flags(), r)
	if choices := r.Choices(); choices != nil {
		_ = c.RegisterFlagCompletionFunc(r.Name, cobra.FixedCompletions(choices, cobra.ShellCompDirectiveNoFileComp))
	}
}

// planOf collects where a command's settings come from.
func planOf(c *cobra.Command) *config.Plan {
	file, _ := c.Flags().GetString("config")
	if file == "" {
		file = os.Getenv(config.EnvFile)
	}
	return &config.Plan{File: absolutePath(file), Env: os.Environ(), Flags: config.FromFlags(c.Flags())}
}
