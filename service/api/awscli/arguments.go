// Parsing the command line: service, action and options.

package awscli

import (
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// command is a parsed command line.
type command struct {
	service *service
	action  *api.Action
	waiter  *waiter           // for "wait"
	values  map[string]any    // by the names of the input's members: text, or a list or map of it
	named   map[string]string // the option that each value came from

	help       bool
	skeleton   string // "input" or "output": print what one looks like
	noWait     bool
	noPaginate bool
	noSign     bool
	noVerify   bool
	maxItems   int // 0: all
	pageSize   int
	start      string
	timeout    time.Duration

	endpoint, region, profile, output, query, authority string
}

// general is a global option.
type general struct {
	name string
	set  func(c *command, value string) error // for an option with a value
	flag func(c *command)                     // for a boolean option
}

func text(at func(*command) *string) func(*command, string) error {
	return func(c *command, value string) error { *at(c) = value; return nil }
}

func number(at func(*command) *int) func(*command, string) error {
	return func(c *command, value string) (err error) {
		if *at(c), err = strconv.Atoi(value); err != nil {
			return usage("%q is not a number", value)
		}
		return nil
	}
}

func ignored(*command) {}

var generals = []general{
	{name: "endpoint-url", set: text(func(c *command) *string { return &c.endpoint })},
	{name: "region", set: text(func(c *command) *string { return &c.region })},
	{name: "profile", set: text(func(c *command) *string { return &c.profile })},
	{name: "output", set: text(func(c *command) *string { return &c.output })},
	{name: "query", set: text(func(c *command) *string { return &c.query })},
	{name: "ca-bundle", set: text(func(c *command) *string { return &c.authority })},
	{name: "starting-token", set: text(func(c *command) *string { return &c.start })},
	{name: "max-items", set: number(func(c *command) *int { return &c.maxItems })},
	{name: "page-size", set: number(func(c *command) *int { return &c.pageSize })},
	{name: "cli-read-timeout", set: func(c *command, value string) error {
		seconds, err := strconv.Atoi(value)
		c.timeout = time.Duration(seconds) * time.Second
		return err
	}},
	{name: "cli-input-json", set: (*command).inputJSON},
	{name: "no-wait", flag: func(c *command) { c.noWait = true }},
	{name: "no-paginate", flag: func(c *command) { c.noPaginate = true }},
	{name: "no-sign-request", flag: func(c *command) { c.noSign = true }},
	{name: "no-verify-ssl", flag: func(c *command) { c.noVerify = true }},
	// These have no effect: there is no pager, prompt or color.
	{name: "no-cli-pager", flag: ignored}, {name: "no-cli-auto-prompt", flag: ignored},
	{name: "color", set: func(*command, string) error { return nil }},
	{name: "cli-connect-timeout", set: func(*command, string) error { return nil }},
}

// parse parses a command line. Global options may appear anywhere, and an action's options after its name.
func parse(args []string) (*command, error) {
	c := &command{values: map[string]any{}, named: map[string]string{}, output: "json", timeout: time.Minute}
	var words []string
	for len(args) > 0 {
		word := args[0]
		args = args[1:]
		name, isOption := strings.CutPrefix(word, "--")
		if !isOption {
			words = append(words, word)
			if err := c.word(words); err != nil {
				return nil, err
			}
			continue
		}
		if name, value, joined := strings.Cut(name, "="); joined {
			word, args = "--"+name, slices.Insert(slices.Clone(args), 0, value)
		}
		rest, err := c.option(strings.TrimPrefix(word, "--"), args)
		if err != nil {
			return nil, err
		}
		args = rest
	}
	if c.help || c.skeleton != "" {
		return c, nil
	}
	if c.action == nil {
		return nil, usage("the following arguments are required: %s", []string{"command", "operation", "waiter"}[min(len(words), 2)])
	}
	return c, c.checkRequired()
}

// word handles a positional argument: the service, the action, a waiter's name, or a final help.
func (c *command) word(words []string) error {
	last := words[len(words)-1]
	switch {
	case last == "help":
		c.help = true
	case len(words) == 1:
		if c.service = findService(last); c.service == nil {
			return usage("unknown service %q; supported services: %s", last, strings.Join(serviceNames(), ", "))
		}
	case len(words) == 2 && last == "wait" && c.service == elasticache:
	case len(words) == 3 && words[1] == "wait":
		if c.waiter = findWaiter(last); c.waiter == nil {
			return usage("unknown waiter %q%s", last, nearest(last, waiterNames()))
		}
		c.action = api.ElastiCache.Find(c.waiter.action)
	case len(words) == 2:
		if c.action = c.service.findVerb(last); c.action == nil {
			return usage("unknown command %q%s", last, nearest(last, c.service.verbs()))
		}
	default:
		return usage("Unknown options: %s", last)
	}
	return nil
}

// option consumes one option and its values from args.
func (c *command) option(name string, args []string) ([]string, error) {
	if name == "generate-cli-skeleton" {
		c.skeleton = "input"
		if len(args) > 0 && (args[0] == "input" || args[0] == "output") {
			c.skeleton, args = args[0], args[1:]
		}
		return args, nil
	}
	if at := slices.IndexFunc(generals, func(g general) bool { return g.name == name }); at >= 0 {
		g := generals[at]
		if g.set == nil {
			g.flag(c)
			return args, nil
		}
		if len(args) == 0 {
			return nil, usage("argument --%s: expected one argument", name)
		}
		return args[1:], g.set(c, args[0])
	}
	if c.action == nil {
		return nil, usage("Unknown options: --%s (command options must follow the command name)", name)
	}
	if c.action.Absent { // the service reports that, regardless of the options
		return args[valuesOf(args):], nil
	}
	for _, m := range api.MembersOf(c.action.In) {
		if known := optionName(m.Name); isSwitch(m) && name == "no-"+known {
			c.values[m.Name], c.named[m.Name] = "false", "--"+known
			return args, nil
		} else if name == known || name == "preferred-cache-cluster-a-zs" && known == "preferred-cache-cluster-azs" {
			return c.member(m, "--"+name, args)
		}
	}
	return nil, usage("Unknown options: --%s%s", name, nearest(name, optionNames(c.action)))
}

// member parses the values of an action's option.
func (c *command) member(m api.Member, name string, args []string) ([]string, error) {
	c.named[m.Name] = name
	if isSwitch(m) {
		c.values[m.Name] = "true"
		return args, nil
	}
	end := min(1, len(args))
	if m.Item != "" {
		end = valuesOf(args)
	}
	if end == 0 {
		return nil, usage("argument %s: expected at least one argument", name)
	}
	value, err := parseValue(m, args[:end])
	if err != nil {
		return nil, usage("Error parsing parameter '%s': %v", name, err)
	}
	c.values[m.Name] = value
	return args[end:], nil
}

// valuesOf counts the words up to the next option.
func valuesOf(args []string) int {
	if end := slices.IndexFunc(args, func(a string) bool { return strings.HasPrefix(a, "--") }); end >= 0 {
		return end
	}
	return len(args)
}

func isSwitch(m api.Member) bool {
	t := m.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Kind() == reflect.Bool
}

// checkRequired reports missing options. The ElastiCache guide omits the description of a new group, so that defaults
// to its name.
func (c *command) checkRequired() error {
	if id, ok := c.values["ReplicationGroupId"]; ok && c.action.Name == "CreateReplicationGroup" && c.values["ReplicationGroupDescription"] == nil {
		c.values["ReplicationGroupDescription"] = id
	}
	var missing []string
	for _, m := range api.MembersOf(c.action.In) {
		if _, ok := c.values[m.Name]; m.Required && !ok {
			missing = append(missing, "--"+optionName(m.Name))
		}
	}
	if len(missing) > 0 {
		return usage("the following arguments are required: %s", strings.Join(missing, ", "))
	}
	return nil
}

var (
	plural   = regexp.MustCompile(`[A-Z]{2,}s$`)
	capital  = regexp.MustCompile(`(.)([A-Z][a-z]+)`)
	afterLow = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

// optionName returns the AWS CLI's name for a member, an action or a waiter: PreferredCacheClusterAZs is
// preferred-cache-cluster-azs.
func optionName(name string) string {
	if other := renamed[name]; other != "" {
		return other
	}
	if s := plural.FindString(name); s != "" {
		name = strings.TrimSuffix(name, s) + "-" + strings.ToLower(s)
	}
	return strings.ToLower(afterLow.ReplaceAllString(capital.ReplaceAllString(name, "$1-$2"), "$1-$2"))
}

func optionNames(a *api.Action) (list []string) {
	for _, m := range api.MembersOf(a.In) {
		list = append(list, optionName(m.Name))
	}
	return list
}
